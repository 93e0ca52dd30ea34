using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Steps;

/// <summary>Resets a key, or repeats its last reset if that is recent. A repeated reset changes nothing. Caller 1 sends no id.</summary>
[Takes("ResetOp", "ResetOnceOp", "AdminBuckets.ResetAsync", "IThrottle.RunAsync")]
internal sealed record Reset(Customer Customer, bool IsAgain) : BookStep
{
    protected override string Text => $"reset {Customer}{(IsAgain ? ", with the last id if there is one" : "")}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.LinesOf(Customer with { Plan = null }) is not [{ Limit.HasBuckets: true, IsShort: false, Account: var account }])
        {
            return false;
        }

        var earlier = IsAgain && run.Book.Now - account.LastReset?.At < TimeSpan.FromHours(23) ? account.LastReset?.Id : null;
        var id = earlier ?? (run.Trouble == Trouble.None && Caller == 1 ? null : run.NewId());
        var rule = run.Book.Find(account.Rule)!.Id;
        if (await run.AdministerAsync(() => run.Admin.ResetAsync(EditNote.Program, rule, account.Key, id), GivesUp) is not null && earlier is null)
        {
            account.Reset();
            account.LastReset = id is null ? account.LastReset : (id, run.Book.Now);
        }

        return true;
    }
}
