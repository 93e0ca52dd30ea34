using Throttle.Core;

namespace Throttle.Testing.Book;

/// <summary>One customer with an allowance that overflows into a balance at twice the price, and its latest request.</summary>
internal sealed class OverflowAccount(string key, bool isWindow, DateTimeOffset openedAt)
{
    public const string Allowance = "allowance";
    public const string Purse = "purse";
    public const long Size = 1000;
    public const long Price = 2;

    /// <summary>The rest of the allowance, unless a crash has cost it permits.</summary>
    public long Left { get; set; } = Size;

    public long LeastLeft => Math.Max(0, Left - WrittenAhead);

    public long Balance { get; set; } = Price * Size;

    /// <summary>The latest request; null if there is none, or if it was refused or has come back.</summary>
    public (ThrottleRequest Request, Decision Decision)? Sale { get; set; }

    public long OfAllowance { get; private set; }

    public long OfPurse { get; private set; }

    public bool IsSettled { get; set; }

    private long WrittenAhead { get; set; }

    /// <summary>Whether the window still runs, and the engine still knows all requests.</summary>
    public bool IsCurrent(DateTimeOffset now) => now.Month == openedAt.Month && now - openedAt < RequestId.MaxLifetime / 2;

    public ThrottleRequest Request(long cost) => new([("member", key)], cost);

    public void Crash() => WrittenAhead += isWindow ? Account.MostWrittenAhead : 0;

    public void Begin(ThrottleRequest request, Decision decision)
    {
        Sale = (request, decision);
        IsSettled = false;
        OfAllowance = 0;
        OfPurse = 0;
    }

    /// <summary>Books the permits that the latest request costs now.</summary>
    public void Charge(long ofAllowance, long ofPurse)
    {
        Left += OfAllowance - ofAllowance;
        Balance += OfPurse - ofPurse;
        OfAllowance = ofAllowance;
        OfPurse = ofPurse;
    }

    public async Task CompareAsync(BookRun run)
    {
        var allowance = await run.CallAsync(throttle => throttle.PeekAsync(Request(0)), BookRun.ErrorOf);
        var purse = await run.CallAsync(throttle => throttle.PeekAsync(Request(0) with { Rule = Purse }), BookRun.ErrorOf);
        BookException.ExpectBetween(LeastLeft, Left, allowance.Remaining, this, "the rest of the allowance");
        BookException.Expect(Balance, purse.Remaining, this, "the balance");
    }

    public override string ToString() => key;
}
