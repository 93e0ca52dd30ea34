namespace Throttle.Core.Buckets;

/// <summary>Counts the requests that all buckets of one throttle or one silo remember. Safe from any number of threads.</summary>
internal sealed class IdBudget(long max = RequestId.MaxPerProcess)
{
    private long _count;

    public long Count => Volatile.Read(ref _count);

    public bool IsFull => Count >= max;

    /// <summary>Brings the share of one bucket up to date. Its owner calls this after each change, and with null when the bucket leaves memory.</summary>
    /// <param name="counted">The share so far, which the owner keeps.</param>
    /// <param name="ids">The ids of the bucket.</param>
    public void Update(ref int counted, RememberedIds? ids)
    {
        var change = (ids?.RequestCount ?? 0) - counted;
        if (change != 0)
        {
            counted += change;
            Interlocked.Add(ref _count, change);
        }

        ids?.IsCrowded = Count >= max / 4;
    }
}
