using System.Text.Json;
using Throttle.Core.Fields;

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

        var text = FieldReader.RawText(ref reader);
        var isWhole = WholeNumbers.TryParseJson(text.AsSpan().TrimStart('-'), out number);
        number = text[0] == '-' ? -number : number;
        return isWhole;
    }

    /// <inheritdoc/>
    protected override bool TryRead(ref Utf8JsonReader reader, out long value) => TryReadNumber(ref reader, out value);
}
