using Throttle.Core.Limiters;
using static Throttle.Core.Buckets.UseLog;

namespace Throttle.Core.Buckets;

/// <summary>Makes room in a full <see cref="UseLog"/>.</summary>
internal static class UseLogMerge
{
    // A full log shrinks by many entries at once, because unpacking it costs several acquires. The calendar keeps up to 35 apart.
    private const int EntriesAfterMerge = 42;

    /// <summary>Lets the entries with the least error join those before them, and returns the rest.</summary>
    public static Span<LogEntry> Shrink(Span<LogEntry> entries, UseCalendar calendar)
    {
        var starts = calendar.StartsAt(entries[0].At);
        Span<double> errors = stackalloc double[entries.Length - 1];
        for (var i = 0; i < errors.Length; i++)
        {
            errors[i] = ErrorOfMerge(entries, i, starts);
        }

        while (entries.Length > EntriesAfterMerge)
        {
            var best = IndexOfLeast(errors);
            entries[best + 1].Permits = Sum(entries[best + 1].Permits, entries[best].Permits);
            entries = RemoveAt(entries, best);
            errors = RemoveAt(errors, best);
            errors[best - 1] = ErrorOfMerge(entries, best - 1, starts);
        }

        return entries;
    }

    /// <summary>Returns how far an entry would move, relative to its age, so recent use stays more exact.</summary>
    private static double ErrorOfMerge(ReadOnlySpan<LogEntry> entries, int index, ReadOnlySpan<long> starts)
    {
        var at = entries[index].At;
        var older = entries[index + 1].At;
        var mustStay = index == 0 || (older < at && starts.ContainsAnyInRange(older + 1, at));
        return mustStay ? double.MaxValue : (double)(at - older) / (entries[0].At - older + SlotTicks);
    }

    private static int IndexOfLeast(ReadOnlySpan<double> errors)
    {
        var best = 0;
        var least = errors[0];
        for (var i = 1; i < errors.Length; i++)
        {
            if (errors[i] < least)
            {
                best = i;
                least = errors[i];
            }
        }

        return best;
    }

    private static Span<T> RemoveAt<T>(Span<T> items, int index)
    {
        items[(index + 1)..].CopyTo(items[index..]);
        return items[..^1];
    }
}
