using System.Buffers;
using System.Net;
using System.Text;
using Throttle.AspNetCore.Requests;

namespace Throttle.Server.Replay;

/// <summary>Finds and splits the addresses in a log, which can be lists as in <c>X-Forwarded-For</c>.</summary>
internal static class AddressList
{
    /// <summary>The entry that a proxy writes for a caller whose address it hides.</summary>
    public const string Unknown = "unknown";

    private const int MaxEndPointLength = 64;
    private const int FirstEphemeralPort = 32_768;

    private static readonly SearchValues<byte> EndPointBytes = SearchValues.Create("0123456789abcdefghijklmnopqrstuvwxyzABCDEF:.[]%"u8);

    /// <summary>Returns the entries. IIS writes a plus for a blank, and CloudFront <c>%20</c>.</summary>
    public static string[] Split(string list) =>
        list.Replace("%20", " ", StringComparison.Ordinal).Split([',', ' ', '+', '"'], StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the words of fields whose form is unknown, such as <c>for=192.0.2.1;proto=https</c> or HAProxy's <c>{a|b}</c>.</summary>
    public static string[] SplitFields(string fields) => [.. fields.Split(['=', ';', '{', '|', '}']).SelectMany(Split)];

    /// <summary>Returns the address of an entry without its port; null if the entry is no address.</summary>
    public static IPAddress? AddressOf(string entry) => NormalForm.TryEndPoint(entry, out var address) ? address : null;

    /// <summary>Whether an entry is an address, or stands for one.</summary>
    public static bool IsEntry(string entry) => AddressOf(entry) is not null || entry.Equals(Unknown, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether an entry has a port that systems choose for outgoing connections. Servers seldom listen on those.</summary>
    public static bool HasCallersPort(string entry) => IPEndPoint.TryParse(entry, out var endPoint) && endPoint.Port >= FirstEphemeralPort;

    /// <summary>Returns the length of the first field of a text with blanks between its fields. A blank in quotes or beside a comma ends no field.</summary>
    public static int LengthIn(ReadOnlySpan<byte> text)
    {
        var end = text is [(byte)'"', .. var quoted] ? quoted.IndexOf((byte)'"') + 1 : 0;
        while (text[end..].IndexOf((byte)' ') is >= 0 and var blank)
        {
            end += blank;
            var next = text[end..].TrimStart((byte)' ');
            var goesOn = next is [(byte)',', ..] || (text[..end] is [.., (byte)','] && next is not ([] or [(byte)'-', (byte)' ', ..]));
            if (!goesOn)
            {
                return end;
            }

            end = text.Length - next.Length;
        }

        return text.Length;
    }

    /// <summary>Returns the length of the first field of a text with commas between its fields. The commas of a list have a blank after them.</summary>
    public static int LengthBeforeComma(ReadOnlySpan<byte> text)
    {
        var end = 0;
        foreach (var range in text.Split((byte)','))
        {
            if (range.Start.Value > 0 && !(text[range] is [(byte)' ', .. var entry] && IsEntry(Encoding.UTF8.GetString(entry))))
            {
                break;
            }

            end = range.End.Value;
        }

        return end;
    }

    /// <summary>Returns the index of the colon between the first address of a text and its port; -1 if there is no colon.</summary>
    public static int PortColonIn(ReadOnlySpan<byte> text)
    {
        var first = text.IndexOf((byte)':');
        var start = text[..Math.Max(first, 0)].LastIndexOfAnyExcept(EndPointBytes) + 1;
        var entry = text[start..Math.Min(text.Length, start + MaxEndPointLength)];
        entry = entry.IndexOfAnyExcept(EndPointBytes) is >= 0 and var end ? entry[..end] : entry;
        while (entry.LastIndexOf((byte)':') is > 0 and var colon)
        {
            entry = entry[..colon];
            if (IPAddress.IsValidUtf8(entry) && (entry[0] != '[' || entry[^1] == ']'))
            {
                return start + colon;
            }
        }

        return first;
    }

    /// <summary>Removes the port from an address that always has one, and whose IPv6 form may lack its brackets.</summary>
    public static string WithoutPort(string endPoint) =>
        endPoint.LastIndexOf(':') is > 0 and var colon
        && !endPoint.AsSpan(colon + 1).ContainsAnyExceptInRange('0', '9')
        && NormalForm.TryAddress(endPoint.AsSpan(0, colon), out _)
            ? endPoint[..colon]
            : endPoint;
}
