namespace Throttle.Testing.Book.Laws.Steps;

/// <summary>Settles a hold, if it was granted. A settlement names no plan, so only its charge is compared.</summary>
internal sealed record SettleHold(string Id, long Cost) : HistoryStep
{
    protected override string Text => $"settle {Id} at {Cost}";

    public override async Task<string?> RunAsync(HistoryRun run)
    {
        if (run.FindGrant(Id) is not { Decision.Hold: { } hold } grant)
        {
            return null;
        }

        if (await run.Throttle.SettleAsync(hold, Cost) is not [{ Settlement: { } settlement }])
        {
            return "unknown";
        }

        grant.Released = Math.Max(0, grant.Request.Cost - settlement.Charged);
        grant.Excess = (Math.Max(0, settlement.Charged - grant.Request.Cost), At);
        return $"charged {settlement.Charged}";
    }
}
