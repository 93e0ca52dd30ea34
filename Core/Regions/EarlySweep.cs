using Throttle.Core.Budgets;

namespace Throttle.Core.Regions;

/// <summary>Sweeps counts before their timer does, because a minute of new keys may not fit into memory. Safe for concurrent use.</summary>
/// <param name="count">Returns the number of counts.</param>
/// <param name="sweep">Drops those of buckets that are fresh again.</param>
internal sealed class EarlySweep(Func<int> count, Action sweep)
{
    /// <summary>The memory of the counts of one bucket.</summary>
    public const int BytesOfKey = 500;

    // Counting a concurrent dictionary takes all of its locks.
    private const int ChangesForCheck = 4_096;

    private static readonly int Least = MemoryBudget.FitCache(int.MaxValue, BytesOfKey);

    private long _changes;
    private int _left;

    /// <summary>Notes changes that may add counts, and sweeps if the counts have grown by half.</summary>
    public void OnChange(int changes = 1)
    {
        var isCheckDue = Interlocked.Add(ref _changes, changes) % ChangesForCheck < changes;
        if (isCheckDue && count() > Least + (_left * 3L / 2))
        {
            sweep();
            _left = count();
        }
    }
}
