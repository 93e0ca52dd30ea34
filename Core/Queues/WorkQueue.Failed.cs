namespace Throttle.Core.Queues;

/// <content>Dead letters: items that have failed permanently, or have exceeded the maximum age.</content>
public sealed partial class WorkQueue
{
    /// <summary>Lists the permanently failed items, the oldest first.</summary>
    public IReadOnlyList<WorkItem> ListFailed()
    {
        var list = new WorkItem[_failed.Count];
        for (var i = 0; i < list.Length; i++)
        {
            list[i] = _failed[i];
        }

        return list;
    }

    /// <summary>Moves a permanently failed item to the end of the queue, as if it had never been tried.</summary>
    public WorkEdit PutBack(string id, IWorkSlots slots, long now)
    {
        ArgumentNullException.ThrowIfNull(slots);
        var place = FailedPlace(id);
        if (place < 0)
        {
            return WorkEdit.Unknown;
        }

        var again = _failed[place] with { EnqueuedAt = now, Attempts = 0, FailedAt = 0, LastError = null, NotBefore = 0 };
        if (Join(again, slots, now, out _) is null)
        {
            return WorkEdit.Full;
        }

        RemoveFailedAt(place);
        EndLeftPause();
        return WorkEdit.Done;
    }

    /// <summary>Deletes a permanently failed item. Its id then counts as new.</summary>
    public WorkEdit RemoveFailed(string id, long now)
    {
        var place = FailedPlace(id);
        if (place < 0)
        {
            return WorkEdit.Unknown;
        }

        RemoveFailedAt(place);
        _known.Remove(id);
        _counts.Cancelled++;
        return WorkEdit.Done;
    }

    /// <summary>The end of the pause that the newest dead letter has left for the next item, because the queue was empty; 0 for none.</summary>
    private long LeftPause => _failed.Count > 0 ? _failed[_failed.Count - 1].NotBefore : 0;

    private void EndLeftPause()
    {
        if (LeftPause > 0)
        {
            _failed[_failed.Count - 1] = _failed[_failed.Count - 1] with { NotBefore = 0 };
        }
    }

    private int FailedPlace(string id) => _failed.FindIndex(item => string.Equals(item.Id, id, StringComparison.Ordinal));

    private void RemoveFailedAt(int place)
    {
        FailedBytes -= _failed[place].Bytes;
        _failed.RemoveAt(place);
    }

    private void KeepFailed(WorkFailureKind kind, WorkItem failed, Exception? exception)
    {
        OnFailure?.Invoke(kind, failed, exception);
        _failed.Add(failed);
        FailedBytes += failed.Bytes;
        while (_failed.Count > WorkLimits.MaxFailed || FailedBytes > WorkLimits.MaxFailedBytes)
        {
            OnFailure?.Invoke(WorkFailureKind.Dropped, _failed[0], null);
            _known.Remove(_failed[0].Id);
            RemoveFailedAt(0);
            _counts.Dropped++;
        }
    }
}
