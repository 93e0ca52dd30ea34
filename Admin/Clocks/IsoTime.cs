using System.ComponentModel;
using System.Text.Json;

namespace Throttle.Server.Clocks;

/// <summary>
/// Instants in ISO 8601: <c>2015-05-17T10:05:03.25Z</c>, <c>2015-05-17T12:05:03+02:00</c>. An instant without an offset is UTC. Digits
/// beyond 100 ns are cut off.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class IsoTime
{
    private const int MaxLength = 64;

    /// <summary>Converts the text to ticks in UTC.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out long at)
    {
        at = 0;
        var timeStart = text.IndexOf((byte)'T') + 1;
        if (timeStart == 0 || text.Length > MaxLength || text.ContainsAny((byte)'"', (byte)'\\'))
        {
            return false;
        }

        // The JSON reader supports exactly this profile of ISO 8601. It would read an instant without an offset as local time, though.
        Span<byte> quoted = stackalloc byte[MaxLength + 3];
        quoted[0] = (byte)'"';
        text.CopyTo(quoted[1..]);
        var length = text.Length + 1;
        if (!text[timeStart..].ContainsAny("Zz+-"u8))
        {
            quoted[length++] = (byte)'Z';
        }

        quoted[length++] = (byte)'"';
        return TryRead(quoted[..length], out at);
    }

    private static bool TryRead(ReadOnlySpan<byte> quoted, out long at)
    {
        at = 0;
        var reader = new Utf8JsonReader(quoted);
        try
        {
            if (!reader.Read() || !reader.TryGetDateTimeOffset(out var instant))
            {
                return false;
            }

            at = instant.UtcTicks;
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
