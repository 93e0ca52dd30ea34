namespace Throttle.Testing.Book.Steps;

/// <summary>Erases a customer under all rules. The hosts cannot scan their stores, so no rule with an account may be removed at the moment.</summary>
[Takes("EraseOp", "IErasure.EraseAsync")]
internal sealed record Erase(string Key) : BookStep
{
    protected override string Text => $"erase {Key}";

    public override async Task<bool> RunAsync(BookRun run)
    {
        if (run.Book.Accounts.Any(account => account.Key == Key && run.Book.Find(account.Rule) is null))
        {
            return false;
        }

        await run.Host.EraseAsync(Key);
        run.Book.Erase(Key);
        return true;
    }
}
