using Throttle.Core.Buckets;

namespace Throttle.Testing.Book;

/// <summary>The amount that one request took from one account. It is resolved at most once.</summary>
internal sealed class Charge(Line line, long permits, DateTimeOffset at)
{
    private long _returned;

    public Line Line => line;

    /// <summary>The permits that are taken now.</summary>
    public long Held => permits - _returned;

    /// <summary>Whether the account was reset since, or the decision was returned.</summary>
    public bool IsVoid { get; set; }

    /// <summary>Whether the limit still counts the permits as it did at first. This is always so for a balance.</summary>
    public bool IsCertain { get => field && (line.Credits is not null || !Account.IsQuotaRefunded); set; } = true;

    /// <summary>Whether the quota may have started anew since.</summary>
    public bool MayBeForgotten { get; set; }

    public Settlement? Settlement { get; private set; }

    /// <summary>Whether a refund has named the request. That ends it.</summary>
    public bool IsRefunded { get; private set; }

    public bool IsOpen => !IsVoid && !IsRefunded && Settlement is null;

    /// <summary>Whether the book knows exactly what the request costs now.</summary>
    public bool IsExact => IsCertain && !MayBeForgotten && Account.Charges.Contains(this);

    private Account Account => line.Account;

    /// <summary>Gives permits back to the side that they came from.</summary>
    public void Return(long amount, DateTimeOffset now)
    {
        _returned += amount;
        if (line.Credits is not null)
        {
            Account.Balance += amount;
        }
        else if (Account.Quota.IsSamePeriod(at, now))
        {
            Account.Quota.Return(amount, isCertain: line.IsLong && !MayBeForgotten);
        }
    }

    /// <summary>Books a refund that names the request. It gives back at most what the request costs now.</summary>
    public void Refund(long amount, DateTimeOffset now)
    {
        Return(Math.Min(amount, Held), now);
        IsRefunded = true;
    }

    /// <summary>Checks and books the first settlement.</summary>
    /// <param name="cost">The real cost.</param>
    /// <param name="isLate">Whether the hold has expired.</param>
    /// <param name="answer">The engine's answer.</param>
    /// <param name="now">The present instant.</param>
    public void Settle(long cost, bool isLate, Settlement answer, DateTimeOffset now)
    {
        var due = isLate || (line.Credits is null && !Account.Quota.IsSamePeriod(at, now)) ? Math.Max(cost, Held) : cost;
        var (least, most) = line.Credits is { } credits ? Bounds(due, line.Balance + credits.Debt, line.Balance + credits.Debt)
            : line.IsLong && IsCertain ? Bounds(due, Math.Min(line.Left.Least, Quota.Size - Account.Quota.MostUsed), due)
            : (Math.Min(due, Held), Math.Max(due, permits));
        BookException.ExpectBetween(least, most, answer.Charged, line, $"the charge for {Held} held and {cost} used");
        BookException.Expect(Math.Max(0, cost - answer.Charged), answer.Uncharged, line, "the uncharged amount");
        Settlement = answer;
        if (answer.Charged < Held)
        {
            Return(Held - answer.Charged, now);
        }
        else
        {
            TakeMore(answer.Charged - Held);
        }
    }

    private void TakeMore(long excess)
    {
        if (line.Credits is not null)
        {
            Account.Balance -= excess;
        }
        else if (Held == permits || (line.IsLong && IsCertain))
        {
            Account.Quota.Take(excess, line.IsLong && IsCertain);
        }
        else
        {
            Account.Quota.MayTake(excess);
        }

        _returned -= excess;
    }

    private (long Least, long Most) Bounds(long due, long leastFree, long mostFree) =>
        (Math.Min(due, Held + Math.Max(0, leastFree)), Math.Min(due, Held + Math.Max(0, mostFree)));
}
