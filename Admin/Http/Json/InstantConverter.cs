using System.Text.Json;
using Throttle.Core.Time;

namespace Throttle.Server.Http;

/// <summary>Reads an instant: seconds since 1970, or ISO 8601 with its offset.</summary>
internal sealed class InstantConverter()
    : ValueConverter<DateTimeOffset>("seconds since 1970 or an ISO 8601 instant with its offset, years 1 to 9999")
{
    /// <inheritdoc/>
    protected override bool TryRead(ref Utf8JsonReader reader, out DateTimeOffset value)
    {
        value = default;
        if (reader.TokenType == JsonTokenType.String)
        {
            return InstantText.TryParse(reader.GetString()!, out value);
        }

        if (reader.TokenType != JsonTokenType.Number
            || !reader.TryGetDecimal(out var seconds)
            || seconds < Ticks.ToUnixSeconds(0)
            || seconds > Ticks.ToUnixSeconds(Ticks.MaxInstant))
        {
            return false;
        }

        value = new DateTimeOffset(Ticks.UnixEpoch + (long)(seconds * Ticks.PerSecond), TimeSpan.Zero);
        return true;
    }
}
