namespace Throttle.Core.Time;

/// <summary>
/// Lets an instant carry one of 32 marks: the mark 0 lies 0.5 µs after a whole millisecond, the mark 1 lies 1.5 µs after it, and so on.
/// </summary>
/// <remarks>A mark survives in a double. The instants of a clock with whole microseconds have none.</remarks>
internal static class InstantMarks
{
    private const int Count = 32;
    private const long Step = TimeSpan.TicksPerMillisecond;
    private const long Unit = TimeSpan.TicksPerMicrosecond;
    private const long UnmarkedOffset = (Count + 1) * Unit;

    // A double with seconds since 1970 is this exact.
    private const long Tolerance = 2;

    /// <summary>Returns the mark of an instant; null if it has none.</summary>
    public static int? MarkOf(long instant)
    {
        var (microseconds, ticks) = Math.DivRem(instant % Step, Unit);
        return microseconds < Count && Math.Abs(ticks - (Unit / 2)) <= Tolerance ? (int)microseconds : null;
    }

    /// <summary>Returns an instant with the mark, less than 1.1 ms later.</summary>
    public static long Marked(long instant, int mark)
    {
        var offset = (mark * Unit) + (Unit / 2);
        return instant % Step == offset ? instant : NextMillisecond(instant) + offset;
    }

    /// <summary>Returns a marked instant with another mark, in the same millisecond.</summary>
    public static long WithMark(long told, int mark) => Marked(told - (told % Step), mark);

    /// <summary>Whether an instant could be a marked one whose caller has dropped decimals.</summary>
    public static bool MayHaveLostMark(long instant) => instant % Step < UnmarkedOffset - Tolerance && MarkOf(instant) is null;

    /// <summary>Whether an instant has a mark, or could get one by rounding.</summary>
    public static bool LooksMarked(long instant) => instant % Step is > 0 and < UnmarkedOffset;

    /// <summary>Returns the first instant from this one on that does not look marked. It lies in the same millisecond.</summary>
    public static long Unmarked(long instant) => LooksMarked(instant) ? instant - (instant % Step) + UnmarkedOffset : instant;

    /// <summary>Whether <see cref="Marked"/> or <see cref="Unmarked"/> can have made an instant from another one.</summary>
    public static bool MayBeMoved(long told) => told % Step is > 0 and <= UnmarkedOffset;

    /// <summary>Whether <see cref="Marked"/> or <see cref="Unmarked"/> can have made the first instant from the second.</summary>
    public static bool MayStandFor(long told, long exact)
    {
        var isMarked = MarkOf(told) is not null;
        return isMarked ? NextMillisecond(exact) == told - (told % Step) : Unmarked(exact) == told;
    }

    /// <summary>Returns the first whole millisecond from an instant on.</summary>
    private static long NextMillisecond(long instant) => (instant + Step - 1) / Step * Step;
}
