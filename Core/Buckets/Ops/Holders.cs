using System.ComponentModel;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The callers that wait for a bucket, and the leases on it.</summary>
/// <param name="Waiting">The number of callers that have permits for a later instant, or wait in line for a lease.</param>
/// <param name="Leases">The leases that end first, up to <see cref="MaxLeases"/>, in this order.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Holders(long Waiting, ValueList<HeldLease> Leases)
{
    /// <summary>The most leases that are shown.</summary>
    public const int MaxLeases = 100;
}
