using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>The state of a limit that a key has left: its balance, or a quota whose period still runs.</summary>
/// <param name="Bucket">The state. A quota goes on counting the permits that other limits grant, and goes on refilling.</param>
/// <param name="Since">The instant at which the key left, in ticks.</param>
/// <param name="Until">The instant at which the use from before then no longer counts, here or in a shorter quota, in ticks.</param>
internal sealed record RestingLimit(Bucket Bucket, long Since, long Until)
{
    /// <summary>A settlement above its estimate moves this end, because it adds to the earlier use.</summary>
    public long Until { get; set; } = Until;

    /// <summary>The permits that a quota owes: it is a level that was empty when they were granted, or they were spent ahead.</summary>
    public long Owed { get; set; }

    public bool HasEnded(long now) => Until <= now && !Bucket.IsBalance;

    /// <summary>Returns <see cref="Owed"/> after more permits.</summary>
    public long OwedWith(long permits) => Bucket.IsBalance ? 0 : Math.Min(Limits.MaxPermits, Owed + Math.Min(Limits.MaxPermits, permits));

    /// <summary>Charges a quota for permits, and for those that it owes.</summary>
    public void Charge(long permits, long now)
    {
        // The debt is older than the refill since the quota was last used. A limiter takes an earlier instant for that of its last use.
        Owed -= Owed > 0 ? Bucket.Count(Owed, Since) : 0;
        Owed = OwedWith(permits);
        Owed -= Owed > 0 ? Bucket.Count(Owed, now) : 0;
    }
}
