using Throttle.Core.Time;

namespace Throttle.Core.Usage;

/// <summary>A period of time, in slots of one second or one minute. All nodes have the same slots.</summary>
/// <param name="Rule">Only this rule; null for all.</param>
/// <param name="SlotSeconds">The length of a slot: 1 or 60.</param>
/// <param name="First">The number of the first slot, counted from the start of <see cref="Ticks"/>.</param>
/// <param name="Count">The number of slots, 1 or more.</param>
public sealed record SeriesQuery(string? Rule, int SlotSeconds, long First, int Count)
{
    /// <summary>The longest time that is kept in slots of one second.</summary>
    public static readonly TimeSpan MostSeconds = TimeSpan.FromMinutes(10);

    /// <summary>The longest time that is kept at all, in slots of one minute.</summary>
    public static readonly TimeSpan MostMinutes = TimeSpan.FromHours(24);

    /// <summary>The start of the first slot.</summary>
    public DateTimeOffset From => Ticks.ToInstant(First * SlotSeconds * Ticks.PerSecond);

    /// <summary>
    /// Returns the slots of the time before an instant: full seconds up to <see cref="MostSeconds"/>, otherwise minutes with the one that has begun.
    /// </summary>
    /// <param name="rule">See <see cref="Rule"/>.</param>
    /// <param name="span">The length of the time, 1 s to <see cref="MostMinutes"/>.</param>
    /// <param name="now">The instant in ticks.</param>
    public static SeriesQuery Before(string? rule, TimeSpan span, long now)
    {
        var isShort = span <= MostSeconds;
        var seconds = isShort ? 1 : 60;
        var count = (int)Math.Max(1, Math.Ceiling(span.TotalSeconds / seconds));
        return new(rule, seconds, (now / (seconds * Ticks.PerSecond)) + (isShort ? 0 : 1) - count, count);
    }
}
