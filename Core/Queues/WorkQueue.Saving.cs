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
        foreach (var item in saved.Items)
        {
            queue._items.Add(item);
            queue.Bytes += item.Bytes;
            queue._known[item.Id] = item.Receipt;
        }

        foreach (var item in saved.Failed)
        {
            queue._failed.Add(item);
            queue.FailedBytes += item.Bytes;
            queue._known[item.Id] = item.Receipt;
        }

        foreach (var (receipt, endedAt) in saved.Ended)
        {
            queue._ended.Add(new(receipt.Id, endedAt));
            queue._known[receipt.Id] = receipt;
        }

        queue._slots = new(saved.IntervalTicks > 0 ? saved.IntervalTicks : spec.IntervalTicks);
        foreach (var slot in keepsSlots ? saved.Slots : [])
        {
            queue._slots.Add(slot);
        }

        return queue;
    }

    /// <summary>Returns a copy of the whole queue, including the item that is being delivered.</summary>
    public SavedWork Save() => new()
    {
        Items = List(_items, item => item),
        Slots = [.. _slots.All],
        IntervalTicks = _slots.IntervalTicks,
        Failed = List(_failed, item => item),
        Ended = List(_ended, ended => (_known[ended.Id], ended.EndedAt)),
    };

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
