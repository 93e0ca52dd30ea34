namespace Throttle.Grains.Storage;

/// <summary>The numbers of the pages that a record names, and their names in storage.</summary>
internal static class PageNumbers
{
    /// <summary>The age at which a page that no record names may be deleted by anybody. Its writer gives it up after half of this time.</summary>
    public const long OrphanTicks = TimeSpan.TicksPerHour;

    private const int MostPages = 1 << 20;

    /// <summary>Returns the state name of a page.</summary>
    public static string NameOf(string kind, long number) => $"{kind}-{number:x}";

    /// <summary>Returns numbers as pairs of a first number and a count; null for none.</summary>
    public static long[]? ToRuns(IEnumerable<long> numbers)
    {
        var runs = new List<long>();
        foreach (var number in numbers)
        {
            if (runs is [.., var first, var count] && first + count == number)
            {
                runs[^1]++;
            }
            else
            {
                runs.AddRange(number, 1);
            }
        }

        return runs.Count > 0 ? [.. runs] : null;
    }

    public static IEnumerable<long> FromRuns(long[]? runs) => (runs ?? []).Chunk(2).SelectMany(
        run => run is [var first and >= 0 and < long.MaxValue - MostPages, > 0 and <= MostPages]
            ? Enumerable.Range(0, (int)run[1]).Select(i => first + i)
            : throw new FormatException("The record names pages that cannot exist."));
}
