using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>Keeps one slot of the bucket for each waiting item, and tells when the next delivery may start.</summary>
/// <remarks>
/// A slot that is used more than an interval late could exceed the rate, so it lapses, and another one is taken. Timers and pauses of the
/// process are longer than the interval of a fast drain. With concurrent deliveries, such a drain may therefore catch up. They can
/// also overtake one another on their way, so no second gets more of their starts than the drain.
/// </remarks>
internal sealed class DeliverySlots(long intervalTicks)
{
    /// <summary>The time for which a slot of a fast drain stays valid.</summary>
    public const long CatchUpTicks = 25 * TimeSpan.TicksPerMillisecond;

    // The work and its bucket are two records, so a failed write can leave the bucket a little behind. If it lacks more slots, it may have
    // been reset, and may have granted the earlier ones to callers.
    private const int MostUnstoredSlots = 2;

    // A slot and its interval are each rounded up to a tick.
    private const long RoundingTicks = 2;

    private long _interval = intervalTicks;
    private bool _isConcurrent;

    // The bucket follows each drain, so the slots no longer fit it even if a second edit has restored theirs.
    private bool _hasDrainChanged;

    // The starts of the last second, if deliveries are concurrent.
    private Ring<long> _starts;

    /// <summary>The unused slots.</summary>
    public SlotLine Line { get; set; } = new(intervalTicks);

    /// <summary>The slot that was used last.</summary>
    public long Used { get; private set; }

    private bool CatchesUp => _isConcurrent && _interval < CatchUpTicks;

    private long GraceTicks => CatchesUp ? CatchUpTicks : _interval;

    public void Change(long interval, bool isConcurrent)
    {
        _hasDrainChanged |= interval != _interval;
        _interval = interval;
        _isConcurrent = isConcurrent;
    }

    /// <summary>Drops the slots, because the bucket that has granted them is gone.</summary>
    public void Forget() => Line = new(_interval);

    /// <summary>Replaces the slots that were granted under another drain, or that the bucket has forgotten, as after a reset.</summary>
    public void Follow(IWorkSlots bucket, int wanted, long now)
    {
        var isOtherDrain = _hasDrainChanged || Line.IntervalTicks != _interval;
        _hasDrainChanged = false;
        var unknown = isOtherDrain ? Line.Count : CountUnknown(bucket, now);
        if (!isOtherDrain && unknown == 0)
        {
            return;
        }

        if (isOtherDrain && Line.Count > 0)
        {
            bucket.Release([.. Line.All], now);
        }

        if (isOtherDrain || unknown > MostUnstoredSlots)
        {
            Forget();
        }

        for (; unknown > 0 && Line.Count > 0; unknown--)
        {
            Line.RemoveLast();
        }

        // At once, so that no later caller gets ahead of the queued work.
        Refresh(bucket, wanted, now);
    }

    /// <summary>Returns the instant at which the first slot may be used. If that is not in the future, there is such a slot.</summary>
    public long NextAt(IWorkSlots bucket, int wanted, long now)
    {
        var wait = Refresh(bucket, wanted, now);
        var at = Line.Count > 0 ? Line.First : Ticks.Add(now, wait);
        while (_starts.Count > 0 && _starts[0] <= now - Ticks.PerSecond)
        {
            _starts.RemoveFirst();
        }

        var isSecondFull = _isConcurrent && _starts.Count * _interval >= Ticks.PerSecond;
        return isSecondFull ? Math.Max(at, _starts[0] + Ticks.PerSecond) : at;
    }

    public void UseFirst()
    {
        Used = Line.First;
        Line.RemoveFirst();
    }

    /// <summary>
    /// Notes that the delivery of the used slot starts. Beside a late start, the slots that have come would exceed the rate.
    /// </summary>
    public void NoteStart(long now)
    {
        if (_isConcurrent)
        {
            _starts.Add(now);
        }

        if (!CatchesUp && now - Used > _interval)
        {
            DropBefore(now);
        }
    }

    /// <summary>Returns surplus slots, the newest first. If nobody else has a later slot, their permits are fully restored.</summary>
    public void GiveBackSurplus(IWorkSlots bucket, int wanted, long now)
    {
        while (Line.Count > wanted)
        {
            bucket.GiveBack(new(1, Line.Last), now);
            Line.RemoveLast();
        }
    }

    /// <summary>
    /// Returns when the last of some items goes. Missing slots, and those that lapse before the start, follow the others.
    /// </summary>
    public long LastAt(int items, long start)
    {
        var usable = Line.Count - Line.CountBefore(start - GraceTicks);
        var last = usable > 0 ? Line.Last : start;
        var missing = Math.Max(0, items - Math.Max(1, usable));
        return Math.Max(start, Ticks.Saturate(last + ((Int128)missing * _interval)));
    }

    /// <summary>Returns the number of slots whose intervals the bucket would grant again.</summary>
    private int CountUnknown(IWorkSlots bucket, long now)
    {
        if (Line.Count == 0)
        {
            return 0;
        }

        var next = bucket.Peek(now);
        var firstUnknown = (next.IsAllowed ? next.Grant.ValidAt : Ticks.Add(now, next.ResetAfterTicks)) - _interval + RoundingTicks;
        return Line.Last < firstUnknown ? 0 : Line.Count - Line.CountBefore(firstUnknown);
    }

    /// <summary>Drops the slots that have lapsed, and takes new ones.</summary>
    /// <returns>The time until the next slot is available, if one could not be taken.</returns>
    private long Refresh(IWorkSlots bucket, int wanted, long now)
    {
        DropBefore(now - GraceTicks);
        while (Line.Count < wanted)
        {
            var decision = bucket.Take(now);
            if (!decision.IsAllowed)
            {
                return Math.Max(1, decision.RetryAfterTicks);
            }

            Line.Add(decision.Grant.ValidAt);
        }

        return 0;
    }

    private void DropBefore(long instant)
    {
        while (Line.Count > 0 && Line.First < instant)
        {
            Line.RemoveFirst();
        }
    }
}
