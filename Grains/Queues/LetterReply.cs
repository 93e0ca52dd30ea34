using Throttle.Core.Queues;
using Throttle.Core.Time;

namespace Throttle.Grains.Queues;

/// <summary>Collects the newest dead letters of a key, as many as fit into one reply.</summary>
internal sealed class LetterReply
{
    // The size at which a reply takes no further dead letter.
    private const int MostBytes = WorkLimits.MaxFailedBytes;

    private WorkItem[] _letters = [];

    /// <summary>The instant at which the oldest collected letter has failed.</summary>
    public long OldestAt => _letters is [var oldest, ..] ? oldest.FailedAt : Ticks.Never;

    public bool HasRoom => _letters.Length < WorkLimits.MaxFailed && _letters.Sum(letter => letter.Bytes) < MostBytes;

    /// <summary>Returns the first letters, up to the size of one reply.</summary>
    public static IEnumerable<WorkItem> TakeFitting(IEnumerable<WorkItem> letters)
    {
        var bytes = 0;
        foreach (var letter in letters)
        {
            yield return letter;
            bytes += letter.Bytes;
            if (bytes >= MostBytes)
            {
                yield break;
            }
        }
    }

    /// <summary>Puts older letters in front, and returns all collected letters, the oldest first.</summary>
    public WorkItem[] Prepend(IEnumerable<WorkItem> letters)
    {
        var older = letters.Where(letter => letter.FailedAt < OldestAt);
        var newestFirst = older.Concat(_letters).Reverse().Take(WorkLimits.MaxFailed);
        _letters = [.. TakeFitting(newestFirst).Reverse()];
        return _letters;
    }
}
