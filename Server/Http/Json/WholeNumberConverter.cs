using System.Text.Json;

namespace Throttle.Server.Http;

/// <summary>Reads a whole number in any form that clients write: 1, 1.0 and 1e0 are the same number.</summary>
internal sealed class WholeNumberConverter() : ValueConverter<long>("a whole number")
{
    /// <summary>Reads a number. Returns false if it is not whole, or does not fit in 64 bits.</summary>
    public static bool TryReadNumber(ref Utf8JsonReader reader, out long number)
    {
        number = 0;
        if (reader.TokenType != JsonTokenType.Number)
        {
            return false;
        }

        if (reader.TryGetInt64(out number))
        {
            return true;
        }

        var isWhole = reader.TryGetDecimal(out var given) && decimal.Truncate(given) == given && given is >= long.MinValue and <= long.MaxValue;
        number = isWhole ? (long)given : 0;
        return isWhole;
    }

    /// <inheritdoc/>
    protected override bool TryRead(ref Utf8JsonReader reader, out long value) => TryReadNumber(ref reader, out value);
}
