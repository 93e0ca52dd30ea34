namespace Throttle.Testing.Book.Steps;

/// <summary>Restores a backup during which the rules got new versions, and a customer made a request.</summary>
internal sealed record Restore(Acquire Request) : BookStep
{
    private const int Edits = 3;

    protected override string Text => $"restore a backup whose rules are {Edits} versions older than: {Request}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        var isRestored = await run.Host.RestoreAsync(async () =>
        {
            for (var edit = 0; edit < Edits; edit++)
            {
                await run.PutInForceAsync(run.Book.Rules);
            }

            await Request.RunAsync(run);
        });
        if (isRestored)
        {
            run.Book.StartAnew(run.Host.Now);
        }

        return isRestored;
    }
}
