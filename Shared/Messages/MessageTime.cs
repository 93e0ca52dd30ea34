using Google.Protobuf.WellKnownTypes;
using Throttle.Core.Time;

namespace Throttle.Remote.Messages;

/// <summary>Converts times. Messages hold them exactly.</summary>
internal static class MessageTime
{
    private const int NanosecondsPerTick = 100;

    // The longest duration that messages may have: about 10,000 years.
    private const long MaxSeconds = 315_576_000_000;

    /// <summary>Converts a duration; null if it is zero.</summary>
    public static Duration? Write(TimeSpan duration) => duration == TimeSpan.Zero ? null : new()
    {
        Seconds = Math.Clamp(duration.Ticks / Ticks.PerSecond, -MaxSeconds, MaxSeconds),
        Nanos = (int)(duration.Ticks % Ticks.PerSecond) * NanosecondsPerTick,
    };

    /// <summary>Converts a duration for a field that is unset if it never ends.</summary>
    public static Duration? WriteEnd(long ticks) => ticks / Ticks.PerSecond >= MaxSeconds ? null : Write(Ticks.ToTimeSpan(ticks)) ?? new();

    /// <summary>Converts a duration. Fractions of a tick are cut off. An unset one is zero.</summary>
    public static TimeSpan Read(Duration? duration) => duration is null ? TimeSpan.Zero
        : new((Math.Clamp(duration.Seconds, -MaxSeconds, MaxSeconds) * Ticks.PerSecond) + (duration.Nanos / NanosecondsPerTick));

    /// <summary>Reads what <see cref="WriteEnd"/> wrote.</summary>
    public static long ReadEnd(Duration? duration) => duration is null ? Ticks.Never : Read(duration).Ticks;

    /// <summary>Converts an instant.</summary>
    public static Timestamp Write(DateTimeOffset instant)
    {
        var ticks = instant.UtcTicks - Ticks.UnixEpoch;
        var seconds = Math.DivRem(ticks, Ticks.PerSecond, out var rest);
        return rest < 0
            ? new() { Seconds = seconds - 1, Nanos = (int)(rest + Ticks.PerSecond) * NanosecondsPerTick }
            : new() { Seconds = seconds, Nanos = (int)rest * NanosecondsPerTick };
    }

    /// <summary>Converts an instant, as far as .NET has it.</summary>
    public static DateTimeOffset Read(Timestamp instant)
    {
        ArgumentNullException.ThrowIfNull(instant);
        return new(
            (long)Int128.Clamp(((Int128)instant.Seconds * Ticks.PerSecond) + (instant.Nanos / NanosecondsPerTick) + Ticks.UnixEpoch, 0, Ticks.MaxInstant),
            TimeSpan.Zero);
    }
}
