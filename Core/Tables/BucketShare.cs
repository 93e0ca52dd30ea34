using System.ComponentModel;

namespace Throttle.Core.Tables;

/// <summary>The part of the budget that belongs to one rule, or to all inline limits together.</summary>
/// <remarks>
/// A share may add a bucket while it has no more buckets than would then be free. So the first share that fills up leaves half of the
/// budget free, the next one half of that, and so on: a further share always finds some room. A single share can use the whole budget.
/// </remarks>
/// <param name="budget">The budget.</param>
/// <param name="onRefused">Called each time that there is no room for a bucket.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BucketShare(BucketBudget budget, Action onRefused)
{
    private long _count;
    private long _refused;

    /// <summary>The number of buckets.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>How often there was no room for another bucket.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Adds a bucket, if there is room for it.</summary>
    public bool TryAdd()
    {
        if (budget.TryAdd(Count))
        {
            Interlocked.Increment(ref _count);
            return true;
        }

        return false;
    }

    /// <summary>Counts a bucket for which there was no room, even after forgetting others.</summary>
    public void Refuse()
    {
        Interlocked.Increment(ref _refused);
        onRefused();
    }

    /// <summary>Counts a bucket that moves in from another table, even above the maximum.</summary>
    public void Move()
    {
        budget.Move();
        Interlocked.Increment(ref _count);
    }

    /// <summary>Removes buckets.</summary>
    public void Remove(int buckets = 1)
    {
        Interlocked.Add(ref _count, -buckets);
        budget.Remove(buckets);
    }
}
