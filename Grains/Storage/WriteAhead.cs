using Throttle.Core.Buckets;

namespace Throttle.Grains.Storage;

/// <summary>Decides how many permits a write reserves. A crash loses them, so the number follows the recent use of the key.</summary>
internal struct WriteAhead
{
    // A key with this many recent calls will come again, so it reserves at least 1 % of its limit.
    private const int CallsOfBusyKey = 8;

    // The calls in the present flush interval and in the one before, and the permits of the last two calls.
    private long _interval;
    private long _present;
    private long _before;
    private long _latest;
    private long _previous;

    /// <summary>Counts permits that the bucket has granted.</summary>
    public void Count(long permits, long now, BucketGrainOptions options)
    {
        var interval = now / options.FlushInterval.Ticks;
        if (interval != _interval)
        {
            (_before, _present, _interval) = (interval == _interval + 1 ? _present : 0, 0, interval);
        }

        (_present, _previous, _latest) = (_present + 1, _latest, permits);
    }

    /// <summary>
    /// Returns the number of permits to reserve. A reservation loses its value as permits refill, because a stored bucket that is full covers
    /// nothing. A bucket that refills fast therefore reserves as many permits as refill before the next write of its exact state.
    /// </summary>
    public readonly long PermitsFor(Bucket bucket, long now, BucketGrainOptions options)
    {
        var limit = bucket.Peek(0, now).Limit;

        // One expensive call is no rate, so the cheaper of the last two sets the price.
        var calls = _before + _present;
        var used = Int128.Min(options.BatchPermits, Int128.Max((Int128)(calls - 1) * Math.Min(_previous, _latest), calls < CallsOfBusyKey ? 0 : limit / 100));
        var refilled = (Int128)limit * options.FlushInterval.Ticks / Math.Max(1, bucket.Spec.RefillTicks);

        // Most keys come once in a while. An exact record spares them the second write.
        return used <= 0 && refilled <= 1 ? 0 : Math.Max(1, (long)Int128.Min(Int128.Max(used, refilled), limit / 10));
    }
}
