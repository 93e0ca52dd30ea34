using Throttle.Core.Limiters;

namespace Throttle.Testing.Book;

/// <summary>An account under the limit that applies to one call.</summary>
/// <param name="Account">The account.</param>
/// <param name="Limit">The limit of the override, the plan or the rule.</param>
internal sealed record Line(Account Account, LimiterSpec Limit)
{
    public CreditsSpec? Credits => Limit as CreditsSpec;

    public bool IsLong => Credits is null && Limit.RefillTicks > TimeSpan.TicksPerDay;

    public bool IsShort => Credits is null && Limit.HasBuckets && !IsLong;

    public long Balance => Account.Balance ?? Credits!.Initial;

    private long Size => Limit is FixedWindowSpec window ? window.Limit : Quota.Size;

    /// <summary>The bounds of the permits that are left. They are equal for a balance.</summary>
    public (long Least, long Most) Left => Limit switch
    {
        CreditsSpec => (Math.Max(0, Balance), Math.Max(0, Balance)),
        BlockSpec => (0, 0),
        UnlimitedSpec => (long.MaxValue, long.MaxValue),

        // A short limit can inherit the level of a token bucket, which is exact only to one permit.
        _ when IsShort => (Math.Max(0, Size - Math.Max(Account.Quota.EverTaken, Account.Quota.MostUsed)), Size),
        _ => (Math.Max(0, Size - Account.Quota.MostUsed), Math.Max(0, Size - Account.Quota.LeastUsed)),
    };

    /// <summary>Changes the balance. The first change fixes the initial permits.</summary>
    public void Add(long amount)
    {
        Account.Initial = Account.Balance is null ? Balance : Account.Initial;
        Account.Balance = Balance + amount;
    }

    public void Take(long permits)
    {
        if (permits > Left.Most)
        {
            throw new BookException($"{this}: {permits} are granted, but the book has at most {Left.Most}");
        }

        if (Credits is not null)
        {
            Add(-permits);
        }
        else if (Limit.HasBuckets)
        {
            Account.Quota.Take(permits, IsLong);
        }
    }

    /// <summary>Compares the remaining permits of an answer with the book.</summary>
    public void Compare(long remaining)
    {
        if (Limit.HasBuckets)
        {
            BookException.ExpectBetween(Left.Least, Left.Most, remaining, this, Credits is null ? "the rest of the quota" : "the balance");
        }
    }

    /// <summary>Compares the answer to a granted request. The key is now under this limit for certain, so the answer narrows the bounds.</summary>
    public void CompareGrant(long remaining)
    {
        Compare(remaining);
        if (IsLong && remaining > 0)
        {
            Account.Quota.Narrow(Size - remaining);
        }
    }

    public override string ToString() => $"{Account} ({Limit})";
}
