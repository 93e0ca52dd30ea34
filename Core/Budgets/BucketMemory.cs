namespace Throttle.Core.Budgets;

/// <summary>Counts the bytes of all buckets of an engine; each rule has a <see cref="MemoryShare"/>. Safe for concurrent use.</summary>
/// <param name="bytes">The bytes for keys and contents together.</param>
/// <param name="countsKeys">False if a maximum number of buckets bounds the keys instead. Contents then get half of the bytes.</param>
internal sealed class BucketMemory(long bytes, bool countsKeys)
{
    /// <summary>The warning of an engine that has no room, with the places Rule and Max.</summary>
    public const string NoRoomWarning =
        "There is no room for a new bucket, id or lease of {Rule}, so the rule's on-error decides. About {Max} buckets fit, and each "
        + "rule leaves room for the others. Give the process more memory, or raise MaxBuckets (--max-buckets) if you have "
        + "set it. This warning appears at most once a minute; the metric throttle_buckets_refused_total counts each case";

    private const int UsualKeyBytes = 200;

    private long _used;

    public bool CountsKeys => countsKeys;

    public long Max { get; } = countsKeys ? bytes : bytes / 2;

    public long Used => Volatile.Read(ref _used);

    /// <summary>The free bytes. They can be negative, because a bucket that wakes or moves in needs no free room.</summary>
    public long Free => Max - Used;

    /// <summary>Whether more than half is used.</summary>
    public bool IsShort => Used > Free;

    public void Add(long change) => Interlocked.Add(ref _used, change);

    /// <summary>Estimates how many buckets fit for one rule, from the mean size of the present ones.</summary>
    public long Fitting(long buckets)
    {
        var bytesEach = buckets > 0 ? Math.Max(1, Used / buckets) : UsualKeyBytes;
        var bytesOfRule = Max / (MemoryShare.KeyFactor + 1) * MemoryShare.KeyFactor;
        return Math.Max(buckets, bytesOfRule / bytesEach);
    }
}
