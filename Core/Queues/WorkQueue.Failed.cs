using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <content>Dead letters: items that have failed permanently, or have exceeded the maximum age.</content>
public sealed partial class WorkQueue
{
    // Under a max-age, at most this many letters of a retry wait in the queue at a time, so that new work is not too late.
    private const int MostReturned = 4;

    /// <summary>Lists the dead letters that are in memory, the oldest first.</summary>
    public IReadOnlyList<WorkItem> ListFailed() => Letters.ListRecent();

    /// <summary>Moves a permanently failed item to the end of the queue, as if it had never been tried.</summary>
    public WorkEdit PutBack(string id, IWorkSlots slots, long now)
    {
        ArgumentNullException.ThrowIfNull(slots);
        if (Letters.Find(id) is not { } letter)
        {
            return WorkEdit.Unknown;
        }

        if (Return(letter, WorkState.Waiting, slots, now).IsAccepted)
        {
            return WorkEdit.Done;
        }

        _counts.Refused++;
        return WorkEdit.Full;
    }

    /// <summary>Deletes a permanently failed item. Its id then counts as new.</summary>
    public WorkEdit RemoveFailed(string id, long now)
    {
        if (Letters.Find(id) is not { } letter)
        {
            return WorkEdit.Unknown;
        }

        Letters.Remove(letter);
        _counts.Cancelled++;
        return WorkEdit.Done;
    }

    /// <summary>Whether the first dead letter has to return or to be dropped, and its page must be read for that.</summary>
    internal bool NeedsOldestLetter(long now) =>
        Letters.Oldest is null && (Letters.Retrying > 0 || Letters.DropAt(_delivery.Retention) <= now);

    /// <summary>Lets all dead letters return to the queue as it has room, and returns their number.</summary>
    private int RetryAllFailed()
    {
        Letters.RetryAll();
        return Letters.Count;
    }

    /// <summary>Deletes all dead letters, and returns their number.</summary>
    private int RemoveAllFailed()
    {
        var count = Letters.Count;
        Letters.Clear();
        _counts.Cancelled += count;
        return count;
    }

    private WorkAnswer Return(WorkItem letter, WorkState state, IWorkSlots slots, long now)
    {
        // A queue that began in memory may have accepted the same id again, before it found its stored letters.
        if (Letters.IsStored(letter) && _ledger.StateOf(letter.Id) != WorkState.Absent)
        {
            Letters.Remove(letter);
            _counts.Cancelled++;
            return WorkAnswer.Duplicate(letter.Receipt);
        }

        var failedAt = state == WorkState.Returned ? letter.FailedAt : 0;
        var answer = Join(letter with { EnqueuedAt = now, Attempts = 0, FailedAt = failedAt, LastError = null }, slots, now);
        if (answer.IsAccepted)
        {
            Letters.Remove(letter);
        }

        return answer;
    }

    /// <summary>Continues a retry of all dead letters.</summary>
    private void ReturnLetters(IWorkSlots slots, long now)
    {
        while (Letters.Retrying > 0 && HasRoomForLetter() && Letters.Oldest is { } letter)
        {
            var answer = Return(letter, WorkState.Returned, slots, now);
            if (!answer.IsAccepted)
            {
                WakeBy(Length == 0 ? Ticks.Add(now, answer.RetryAfterTicks) : Ticks.Never);
                return;
            }
        }
    }

    /// <summary>Returning letters leave half of the queue to new work, and new work cannot keep them out.</summary>
    private bool HasRoomForLetter()
    {
        var returned = _ledger.CountOf(WorkState.Returned);
        var isHalfEmpty = Length < MostItems / 2 && Bytes < WorkLimits.MaxBytes / 2;
        return returned == 0 || (isHalfEmpty && (_spec.MaxAgeTicks is null || returned < Math.Min(MostReturned, _delivery.Concurrency)));
    }

    private void DropOldLetters(long now)
    {
        while (Letters.DropAt(_delivery.Retention) <= now && Letters.Oldest is { } letter)
        {
            Letters.Remove(letter);
            _counts.Dropped++;
            OnFailure?.Invoke(WorkFailureKind.Dropped, letter, null);
        }

        var next = Letters.DropAt(_delivery.Retention);
        WakeBy(next > now ? next : Ticks.Never);
    }

    private void KeepFailed(WorkFailureKind kind, WorkItem item, string? reason, Exception? exception, long now)
    {
        var letter = Letters.Add(item, Cut(reason), now);
        OnFailure?.Invoke(kind, letter, exception);
    }
}
