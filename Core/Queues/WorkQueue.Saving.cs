using Throttle.Core.Limiters;

namespace Throttle.Core.Queues;

/// <content>Saving and restoring.</content>
public sealed partial class WorkQueue
{
    /// <summary>Restores the queue that <see cref="Save"/> returned. The item that was being delivered is first in the queue.</summary>
    /// <param name="spec">The current numbers.</param>
    /// <param name="saved">The saved state.</param>
    /// <param name="keepsSlots">Whether the bucket still knows the slots that it granted. Otherwise new ones are taken.</param>
    public static WorkQueue Restore(QueueSpec spec, SavedWork saved, bool keepsSlots)
    {
        ArgumentNullException.ThrowIfNull(saved);
        var queue = new WorkQueue(spec);
        queue.Adopt(saved);
        queue.Slots.Line = new(saved.IntervalTicks > 0 ? saved.IntervalTicks : spec.IntervalTicks);
        foreach (var slot in keepsSlots ? saved.Slots : [])
        {
            queue.Slots.Line.Add(slot);
        }

        return queue;
    }

    /// <summary>Returns a copy of the whole queue, including the item that is being delivered.</summary>
    public SavedWork Save() => SaveEnded() with { Items = Line.ToArray(), Slots = [.. Slots.Line.All] };

    /// <summary>Returns a copy without the waiting items and their slots, which a store can read one by one.</summary>
    internal SavedWork SaveEnded() => new()
    {
        IntervalTicks = Slots.Line.IntervalTicks,
        Failed = Letters.ListRecent(),
        Ended = _ledger.ListDelivered(),
        PausedUntil = _pausedUntil,
        Retrying = Letters.Retrying,
        RetryThrough = Letters.Retrying > 0 ? Letters.RetryThrough : 0,
    };

    /// <summary>Puts the work of an earlier queue of this key in front. Known ids are left out.</summary>
    internal void Adopt(SavedWork earlier)
    {
        Line.Prepend([.. earlier.Items.Where(item => _ledger.TryAdopt(item.Receipt, item.WaitingState))]);
        Letters.Adopt(earlier);
        _ledger.AdoptDelivered(earlier.Ended);

        // Version 0.3.0 keeps the pause of an empty queue in its newest dead letter.
        var leftPause = earlier.Failed is [.., var newest] ? newest.NotBefore : 0;
        _pausedUntil = Math.Max(_pausedUntil, Math.Max(earlier.PausedUntil, leftPause));
    }
}
