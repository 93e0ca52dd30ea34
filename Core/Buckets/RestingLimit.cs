using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>The state of a limit that a key has left: its balance, or a quota whose period still runs.</summary>
/// <param name="Bucket">The state when the key left, and what was returned to it since.</param>
/// <param name="Since">The instant at which the key left, in ticks.</param>
/// <param name="Until">The instant at which the use from before then no longer counts, in ticks.</param>
internal sealed record RestingLimit(Bucket Bucket, long Since, long Until)
{
    /// <summary>The permits that other limits have granted since. A quota is charged for them when the key returns.</summary>
    public long Used { get; set; }

    /// <summary>Returns <see cref="Used"/> after more permits.</summary>
    public long UsedWith(long permits) => Bucket.IsBalance ? 0 : Math.Min(Limits.MaxPermits, Used + Math.Min(Limits.MaxPermits, permits));
}
