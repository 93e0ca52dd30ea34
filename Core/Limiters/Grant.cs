namespace Throttle.Core.Limiters;

/// <summary>The permits that an allowed call was given. It holds everything needed to return them.</summary>
/// <param name="Permits">The permits taken, 0 or more.</param>
/// <param name="ValidAt">The instant from which the permits may be used, in ticks.</param>
/// <param name="ExpiresAt">
/// The last instant at which the permits may be used, in ticks; <see cref="Time.Ticks.Never"/> when they do not expire.
/// </param>
/// <param name="LeaseId">The lease that holds the permits, or <see cref="Guid.Empty"/> when there is none.</param>
public readonly record struct Grant(long Permits, long ValidAt, long ExpiresAt = Time.Ticks.Never, Guid LeaseId = default)
{
    /// <summary>Creates a grant that does not expire, for an object initializer.</summary>
    public Grant()
        : this(0, 0)
    {
    }

    /// <summary>Whether the permits have expired. At exactly <see cref="ExpiresAt"/> they are still valid.</summary>
    public bool IsExpired(long now) => now > ExpiresAt;
}
