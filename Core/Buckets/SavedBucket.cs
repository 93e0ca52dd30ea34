using System.ComponentModel;

namespace Throttle.Core.Buckets;

/// <summary>A bucket's state for storage, created by <see cref="Bucket.SaveAhead(long, long)"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SavedBucket
{
    internal SavedBucket(byte[] bytes, object state, object limiter) => (Bytes, State, Limiter) = (bytes, state, limiter);

    /// <summary>The bytes to store. <see cref="Bucket.Restore"/> needs them and the same spec.</summary>
    public byte[] Bytes { get; }

    /// <summary>The limiter's state that the bytes hold.</summary>
    internal object State { get; }

    /// <summary>The limiter that defines the units of the state.</summary>
    internal object Limiter { get; }

    /// <summary>The ids that the bytes hold, and their <see cref="RememberedIds.Version"/>; null when there are none.</summary>
    internal (RememberedIds? Table, long? Version) Ids { get; init; }

    /// <summary>The <see cref="RestingLimits.Version"/> that the bytes hold; null when no limit rests.</summary>
    internal object? Resting { get; init; }

    /// <summary>The highest <see cref="RestingLimits.Counted"/> that the bytes cover.</summary>
    internal long Counted { get; init; }

    /// <summary>The permits that the state has spent ahead.</summary>
    internal long Ahead { get; init; }

    /// <summary>The saved bookings, with the state that does not count them; null if there are none.</summary>
    internal byte[]? Booked { get; init; }

    /// <summary>The bookings that <see cref="Booked"/> holds, and their <see cref="Bookings{TState}.Version"/>.</summary>
    internal (object? List, long? Version) Bookings { get; init; }

    /// <summary>The <see cref="Pause.Until"/> that the bytes hold; 0 without a pause.</summary>
    internal long PausedUntil { get; init; }
}
