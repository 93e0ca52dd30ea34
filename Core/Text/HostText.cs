using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Throttle.Core.Text;

/// <summary>The normal form of a host. Fronts apply it to requests, and warnings apply it to rules.</summary>
internal static class HostText
{
    private static readonly IdnMapping Idn = new();

    /// <summary>Returns a host in lower case and in Unicode, without its port and its last dot.</summary>
    public static string Normalize(string host)
    {
        var name = WithoutEnd(WithoutPort(host.Trim()));
        if (name is ['[', .. var inner, ']'] && TryAddress(inner, out var address))
        {
            return $"[{address}]";
        }

        var needsIdn = !Ascii.IsValid(name) || name.Contains("xn--", StringComparison.OrdinalIgnoreCase);
        return (needsIdn ? WithoutPunycode(name) : name).ToLowerInvariant();
    }

    /// <summary>Returns an address without its zone, and a mapped one as IPv4.</summary>
    public static IPAddress AddressOf(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
        {
            return address.MapToIPv4();
        }

        var hasZone = address.AddressFamily == AddressFamily.InterNetworkV6 && address.ScopeId != 0;
        return hasZone ? new IPAddress(address.GetAddressBytes()) : address;
    }

    /// <summary>Reads an address without port and brackets. IPv4 must be four decimal numbers.</summary>
    public static bool TryAddress(ReadOnlySpan<char> text, [NotNullWhen(true)] out IPAddress? address)
    {
        address = null;
        if (!IPAddress.TryParse(text, out var parsed))
        {
            return false;
        }

        var isPlain = text.Contains(':') ? !text.Contains('[') : text.SequenceEqual(parsed.ToString());
        if (isPlain)
        {
            address = AddressOf(parsed);
        }

        return address is not null;
    }

    /// <summary>Splits as ASP.NET Core's <c>HostString</c> does. A bare IPv6 address gets its brackets.</summary>
    private static string WithoutPort(string host)
    {
        var bracket = host.IndexOf(']', StringComparison.Ordinal);
        if (bracket >= 0)
        {
            return host[..(bracket + 1)];
        }

        var colon = host.IndexOf(':', StringComparison.Ordinal);
        if (colon != host.LastIndexOf(':'))
        {
            return $"[{host}]";
        }

        return colon < 0 ? host : host[..colon];
    }

    /// <summary>A host without dots and white space at its end, which a port may have hidden.</summary>
    private static string WithoutEnd(string host)
    {
        var length = host.Length;
        while (length > 0 && (host[length - 1] == '.' || char.IsWhiteSpace(host[length - 1])))
        {
            length--;
        }

        return host[..length];
    }

    private static string WithoutPunycode(string name)
    {
        try
        {
            // To ASCII first: that gives letters that IDNA takes for one the same spelling.
            return Idn.GetUnicode(Idn.GetAscii(name));
        }
        catch (ArgumentException)
        {
            return name;
        }
    }
}
