using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>The dead letters of one key, the oldest first. A store can take the older ones out of memory.</summary>
/// <remarks>
/// Each letter has a later <see cref="WorkItem.FailedAt"/> than the one before it, so an instant marks a place among them.
/// </remarks>
internal sealed class DeadLetters(WorkLedger ledger)
{
    /// <summary>The number of letters in a store at which a key refuses new work.</summary>
    public const int MostStored = 1_000_000;

    /// <summary>The size of the letters in a store at which a key refuses new work.</summary>
    public const long MostStoredBytes = 256L << 20;

    // Letters in memory move to another silo in one message, which Orleans limits to 100 MB.
    private const int MemoryDivisor = 4;

    private Ring<WorkItem> _recent;
    private int _retrying;

    /// <summary>The letters in a store; null without one.</summary>
    public IOlderLetters? Older { get; set; }

    public int RecentCount => _recent.Count;

    public long RecentBytes { get; private set; }

    public int Count => RecentCount + (Older?.Count ?? 0);

    public long Bytes => RecentBytes + (Older?.Bytes ?? 0);

    /// <summary>The letters up to this instant return to the queue as it has room; 0 for none.</summary>
    public long RetryThrough { get; private set; }

    /// <summary>The number of letters that still have to return.</summary>
    public int Retrying => RetryThrough > 0 && OldestAt <= RetryThrough ? Math.Clamp(_retrying, 1, Count) : 0;

    /// <summary>The first letter; null if there is none, or if its page must be read first.</summary>
    public WorkItem? Oldest => Older is { Count: > 0 } ? Older.Oldest : OldestRecent;

    public long NewestAt => _recent.Count > 0 ? _recent[_recent.Count - 1].FailedAt : Older?.NewestAt ?? 0;

    /// <summary>The reason why the key refuses new work; null while there is room for more letters.</summary>
    public string? FullReason
    {
        get
        {
            var divisor = Older is null ? MemoryDivisor : 1;
            if (Count < MostStored / divisor && Bytes < MostStoredBytes / divisor)
            {
                return null;
            }

            return $"The key has {Count} dead letters with {Bytes} bytes, and takes no work from {MostStored / divisor} dead letters or "
                + $"{MostStoredBytes / divisor} bytes on. Retry or remove them, or shorten deliver.retention.";
        }
    }

    private WorkItem? OldestRecent => _recent.Count > 0 ? _recent[0] : null;

    private long OldestAt => Older is { Count: > 0 } ? Older.OldestAt : OldestRecent?.FailedAt ?? Ticks.Never;

    /// <summary>Whether these are more letters than a key keeps beyond the retention time.</summary>
    public static bool HasSurplus(long count, long bytes) => count > WorkLimits.MaxFailed || bytes > WorkLimits.MaxFailedBytes;

    /// <summary>Returns the instant at which the first letter is dropped, or <see cref="Ticks.Never"/>.</summary>
    public long DropAt(TimeSpan retention) =>
        HasSurplus(Count, Bytes) && Retrying == 0 ? Ticks.Add(OldestAt, retention.Ticks) : Ticks.Never;

    public WorkItem[] ListRecent() => _recent.ToArray();

    /// <summary>Lists the letters in memory that have failed after an instant. They must not change meanwhile.</summary>
    public IEnumerable<WorkItem> ListRecent(long failedAfter)
    {
        var first = _recent.FindIndex(letter => letter.FailedAt > failedAfter);
        for (var place = first; first >= 0 && place < _recent.Count; place++)
        {
            yield return _recent[place];
        }
    }

    public WorkItem? Find(string id) => ledger.StateOf(id) == WorkState.DeadLetter ? _recent[PlaceOf(id)] : Older?.Find(id);

    /// <summary>Whether a letter is among the <see cref="Older"/> ones.</summary>
    public bool IsStored(WorkItem letter) => letter.FailedAt <= Older?.NewestAt;

    /// <summary>Makes an item a dead letter, and returns that.</summary>
    public WorkItem Add(WorkItem item, string? reason, long now)
    {
        ledger.Move(item, WorkState.DeadLetter);
        return Append(item with { FailedAt = Math.Max(now, RetryThrough + 1), LastError = reason, NotBefore = 0 });
    }

    /// <summary>Removes a letter that was just found. Its id counts as new, unless the queue has it again.</summary>
    public void Remove(WorkItem letter)
    {
        if (letter.FailedAt <= RetryThrough)
        {
            _retrying--;
        }

        if (IsStored(letter))
        {
            Older!.Remove(letter);
        }
        else
        {
            RemoveRecent(PlaceOf(letter.Id));
        }
    }

    public void Clear()
    {
        Older?.Clear();
        TakeRecent();
    }

    public void RetryAll()
    {
        RetryThrough = NewestAt;
        _retrying = Count;
    }

    public void EndRetry() => RetryThrough = 0;

    /// <summary>Takes all letters out of memory.</summary>
    public List<WorkItem> TakeRecent()
    {
        var taken = new List<WorkItem>(_recent.Count);
        while (_recent.Count > 0)
        {
            taken.Add(RemoveRecent(0));
        }

        return taken;
    }

    /// <summary>Puts the letters of an earlier queue of this key in front.</summary>
    public void Adopt(SavedWork earlier)
    {
        var present = ListRecent();
        Older = earlier.OlderLetters ?? Older;
        RetryThrough = Math.Max(RetryThrough, earlier.RetryThrough);
        _retrying += earlier.Retrying;
        _recent = default;
        RecentBytes = 0;
        foreach (var letter in earlier.Failed.Where(letter => ledger.TryAdopt(letter.Receipt, WorkState.DeadLetter)).Concat(present))
        {
            Append(letter with { NotBefore = 0 });
        }
    }

    private int PlaceOf(string id) => _recent.FindIndex(letter => string.Equals(letter.Id, id, StringComparison.Ordinal));

    private WorkItem Append(WorkItem letter)
    {
        if (letter.FailedAt <= NewestAt)
        {
            letter = letter with { FailedAt = NewestAt + 1 };
        }

        _recent.Add(letter);
        RecentBytes += letter.Bytes;
        return letter;
    }

    private WorkItem RemoveRecent(int place)
    {
        var letter = _recent[place];
        _recent.RemoveAt(place);
        RecentBytes -= letter.Bytes;
        if (ledger.StateOf(letter.Id) == WorkState.DeadLetter)
        {
            ledger.Move(letter, WorkState.Absent);
        }

        return letter;
    }
}
