using System.ComponentModel;

namespace Throttle.Core.Tables;

/// <summary>The number of buckets in memory, and the maximum.</summary>
/// <param name="max">The maximum.</param>
/// <param name="onAdded">Called for each added bucket.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BucketBudget(long max, Action onAdded)
{
    /// <summary>A warning about the maximum number of buckets, with the places Rule and Max.</summary>
    public const string NoRoomWarning =
        "There is no room for a new bucket of {Rule}, so the rule's on-error decides. The limit is {Max} buckets; beside other rules, a rule can use at "
        + "most half of the free room. Raise the limit with --max-buckets. This warning appears at most once a minute; /metrics counts each case in "
        + "throttle_buckets_refused_total";

    private long _count;
    private volatile int _rules;
    private volatile bool _isShared;

    /// <summary>The number of buckets.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>The maximum number of buckets.</summary>
    public long Max => max;

    /// <summary>The number of rules that have a share of the budget.</summary>
    public int Rules
    {
        get => _rules;
        set => _rules = value;
    }

    /// <summary>Whether inline limits have a share, too. They do from their first call on.</summary>
    public bool IsShared
    {
        get => _isShared;
        set => _isShared = value;
    }

    private bool IsOneAlone => _rules + (_isShared ? 1 : 0) <= 1;

    /// <summary>Adds a bucket, if its share allows it.</summary>
    /// <param name="own">The number of buckets that the share already has.</param>
    public bool TryAdd(long own)
    {
        var count = Interlocked.Increment(ref _count);
        if (!Fits(own, count))
        {
            Remove(1);
            return false;
        }

        onAdded();
        return true;
    }

    /// <summary>Counts a bucket that moves in from another table, even above the maximum.</summary>
    public void Move() => Interlocked.Increment(ref _count);

    /// <summary>Removes buckets.</summary>
    public void Remove(int buckets) => Interlocked.Add(ref _count, -buckets);

    /// <summary>Whether <see cref="TryAdd"/> would succeed.</summary>
    internal bool HasRoom(long own) => Fits(own, Count + 1);

    private bool Fits(long own, long count) => count <= max && (own <= max - count || IsOneAlone);
}
