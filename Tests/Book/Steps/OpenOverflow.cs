using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing.Book.Steps;

/// <summary>Adds an allowance that overflows into a balance, and a customer that has used half of it.</summary>
internal sealed record OpenOverflow(string Key, bool IsWindow) : BookStep
{
    protected override string Text => $"give {Key} a {(IsWindow ? "quota" : "balance")} that overflows";

    public override async Task<bool> RunAsync(BookRun run)
    {
        const long Size = OverflowAccount.Size;
        var account = new OverflowAccount(Key, IsWindow, run.Book.Now);
        var purse = LimitBy.Credits(OverflowAccount.Purse, 100_000, account.Balance, "member") with { OnError = OnError.Deny };
        LimiterSpec limit = IsWindow ? new FixedWindowSpec(Size, 0, CalendarUnit.Month) : new CreditsSpec(Size, Size);
        var allowance = purse with { Id = OverflowAccount.Allowance, Limit = limit, Overflow = purse.Id };
        await run.PutInForceAsync([.. run.Book.Rules, allowance, purse with { Cost = new(OverflowAccount.Price) }]);
        await run.Host.PassAsync(TimeSpan.FromSeconds(1));
        await run.AcquireAsync(account.Request(Size / 2), givesUp: false);
        account.Left -= Size / 2;
        run.Book.Overflow = account;
        return true;
    }
}
