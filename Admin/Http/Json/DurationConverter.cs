using System.Text.Json;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary>Reads a duration: a number of seconds, or a string with a unit.</summary>
internal sealed class DurationConverter() : ValueConverter<TimeSpan>("a duration such as '2s', or seconds, 0 to 34560000 (400 days)")
{
    /// <summary>
    /// Returns the ticks of a duration of any length; null for an invalid one. Fractions of a tick are cut off, so that no caller waits
    /// longer than requested.
    /// </summary>
    public static long? ReadTicks(ref Utf8JsonReader reader) => reader.TokenType switch
    {
        JsonTokenType.String => Durations.TryParse(reader.GetString(), out var ticks, out _) ? ticks : null,
        JsonTokenType.Number when reader.TryGetDecimal(out var seconds) && seconds >= 0 =>
            seconds < Ticks.ToSeconds(Ticks.Never) ? (long)(seconds * Ticks.PerSecond) : Ticks.Never,
        _ => null,
    };

    /// <inheritdoc/>
    protected override bool TryRead(ref Utf8JsonReader reader, out TimeSpan value)
    {
        var ticks = ReadTicks(ref reader);
        value = TimeSpan.FromTicks(ticks ?? 0);
        return ticks <= Limits.MaxPeriodTicks;
    }
}
