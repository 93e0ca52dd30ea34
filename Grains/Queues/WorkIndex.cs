using System.Globalization;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Queues;

/// <summary>
/// The partitions of the index of queues that hold work, and of the index of those with dead letters. Stored data depends on their number:
/// never change it.
/// </summary>
internal static class WorkIndex
{
    /// <summary>The number of partitions.</summary>
    public const int Parts = 64;

    /// <summary>The most queues in one partition.</summary>
    public const int MostQueues = 100_000;

    private const string DeadLetterPrefix = "failed-";

    /// <summary>The keys of all partitions.</summary>
    public static IEnumerable<string> Keys => Enumerable.Range(0, Parts).Select(KeyOf);

    /// <summary>The keys of all partitions of the index of dead letters.</summary>
    public static IEnumerable<string> DeadLetterKeys => Keys.Select(part => DeadLetterPrefix + part);

    /// <summary>Returns the key of a queue's partition in the index of dead letters.</summary>
    public static string DeadLetterKeyOf(string queue) => DeadLetterPrefix + KeyOf(queue);

    /// <summary>Returns the key of a queue's partition, which is the same in every process.</summary>
    public static string KeyOf(string queue)
    {
        // The hash is FNV-1a, because .NET's own hash of a string differs from process to process.
        var hash = 2_166_136_261u;
        foreach (var c in queue)
        {
            hash = unchecked((hash ^ c) * 16_777_619u);
        }

        return KeyOf((int)(hash % Parts));
    }

    /// <summary>Returns the name of a partition's record.</summary>
    public static RecordName RecordOf(string part) => new("work-index", "throttle-work-index", part);

    private static string KeyOf(int part) => part.ToString(CultureInfo.InvariantCulture);
}
