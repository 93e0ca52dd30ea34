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
        queue._slots = new(saved.IntervalTicks > 0 ? saved.IntervalTicks : spec.IntervalTicks);
        foreach (var slot in keepsSlots ? saved.Slots : [])
        {
            queue._slots.Add(slot);
        }

        return queue;
    }

    /// <summary>Returns a copy of the whole queue, including the item that is being delivered.</summary>
    public SavedWork Save() => SaveEnded() with { Items = List(_items, item => item), Slots = [.. _slots.All] };

    /// <summary>The unused slots, in order.</summary>
    internal IEnumerable<SlotRun> SlotRuns => _slots.Runs;

    /// <summary>Returns the item at a place, from 0. It stays the same object until it becomes the first item, or leaves.</summary>
    internal WorkItem ItemAt(int place) => _items[place];

    /// <summary>Returns a copy without the waiting items and their slots, which a store can read one by one.</summary>
    internal SavedWork SaveEnded() => new()
    {
        IntervalTicks = _slots.IntervalTicks,
        Failed = List(_failed, item => item),
        Ended = List(_ended, ended => (_known[ended.Id], ended.EndedAt)),
    };

    /// <summary>Puts the work of an earlier queue of this key in front, behind an item that is being delivered. Known ids are left out.</summary>
    internal void Adopt(SavedWork earlier)
    {
        var items = earlier.Items.Where(item => _known.TryAdd(item.Id, item.Receipt)).ToArray();
        var failed = earlier.Failed.Where(item => _known.TryAdd(item.Id, item.Receipt)).ToArray();
        var ended = earlier.Ended.Where(end => _known.TryAdd(end.Receipt.Id, end.Receipt)).Select(end => new EndedWork(end.Receipt.Id, end.EndedAt));
        Bytes += items.Sum(item => (long)item.Bytes);
        FailedBytes += failed.Sum(item => (long)item.Bytes);
        Insert(ref _items, _isDelivering ? 1 : 0, items);
        Insert(ref _failed, 0, failed);
        Insert(ref _ended, 0, ended);
    }

    /// <summary>Drops the slots, because the bucket that has granted them is gone.</summary>
    internal void ForgetSlots() => _slots = new(_spec.IntervalTicks);

    private static void Insert<T>(ref Ring<T> ring, int place, IEnumerable<T> more)
    {
        var present = List(ring, item => item);
        ring = default;
        foreach (var item in present.Take(place).Concat(more).Concat(present.Skip(place)))
        {
            ring.Add(item);
        }
    }

    private static TResult[] List<T, TResult>(in Ring<T> ring, Func<T, TResult> select)
    {
        var list = new TResult[ring.Count];
        for (var i = 0; i < list.Length; i++)
        {
            list[i] = select(ring[i]);
        }

        return list;
    }
}
