using System.Net;
using Microsoft.AspNetCore.Http;
using Throttle.AspNetCore.Requests;

namespace Throttle.Server.Replay;

/// <summary>Chooses the client of a recorded request among the addresses of its line, as a server does behind its trusted proxies.</summary>
/// <param name="given">The proxies that the user has named; null to trust all private addresses.</param>
internal sealed class RecordedClient(TrustedProxies? given)
{
    private string? _peer;
    private IPAddress? _peerAddress;

    // The caller as the log itself names it. It differs from _peerAddress if the user has chosen another field as the client.
    private IPAddress? _lastPeer;
    private string[] _beforePeer = [];
    private string? _forwardedFor;
    private string? _unnamedFields;
    private List<(LogField Field, string Value)>? _otherHeaders;

    /// <summary>Whether a text is an address outside the private networks.</summary>
    public static bool IsPublic(string entry) => AddressList.AddressOf(entry) is { } address && !TrustedProxies.Private.IsTrusted(address);

    /// <summary>Adds the field with the caller: an address, a name that the server looked up, or a list that ends with one. The first field counts.</summary>
    /// <param name="value">The field.</param>
    /// <param name="hasPort">Whether the field always ends in a port.</param>
    /// <returns>The fault of the value, or null.</returns>
    public string? AddPeer(string value, bool hasPort)
    {
        var (peer, before) = (value, Array.Empty<string>());
        if (value.AsSpan().ContainsAny(',', '"') && !value.EndsWith(',') && AddressList.Split(value) is [.. var others, var last]
            && (others.Length == 0 || AddressList.IsEntry(last) || Array.Exists(others, AddressList.IsEntry)))
        {
            (peer, before) = (last, others);
        }

        var address = AddressList.AddressOf(hasPort ? AddressList.WithoutPort(peer) : peer);

        // A caller on a Unix socket has neither an address nor a name.
        var isMissing = peer is "@" or "unix" or "unix:" or "-";
        if (address is null && !isMissing && !HostName.IsValid(peer))
        {
            return $"the client is '{LineText.Excerpt(value)}', which is neither an address nor a name";
        }

        _lastPeer = address;
        if (_peer is null)
        {
            (_peer, _peerAddress, _beforePeer) = (isMissing ? null : peer, address, before);
        }

        return null;
    }

    /// <summary>Adds <c>X-Forwarded-For</c>. The first field counts, unless it only repeats the caller, as Traefik's <c>ClientHost</c> can.</summary>
    public void AddForwardedFor(string value) => _forwardedFor = _forwardedFor is null || IsPeer(_forwardedFor) ? value : _forwardedFor;

    /// <summary>Adds a header such as <c>X-Real-IP</c>, which a server does not read.</summary>
    public void AddOtherHeader(LogField field, string value) => (_otherHeaders ??= []).Add((field, value));

    /// <summary>Adds the fields after the user agent. The first one is <c>X-Forwarded-For</c> in nginx's format <c>main</c>, but not in all logs.</summary>
    /// <param name="first">The first field, with its quotes.</param>
    /// <param name="others">The rest of the line.</param>
    public void AddTrailing(string first, string others)
    {
        // Logs also have the backend here. Its address is private, and has a port or no quotes.
        var entries = AddressList.Split(first);
        var isHeader = Array.Exists(entries, IsPublic)
            || (first.StartsWith('"') && Array.TrueForAll(entries, AddressList.IsEntry) && Array.Exists(entries, entry => !HasPort(entry)));
        (_forwardedFor, _unnamedFields) = isHeader ? (first, null) : ((string?)null, $"{first} {others}");
    }

    /// <summary>Adds the rest of a line, which the format does not describe. An address there can raise a doubt, but is never the client.</summary>
    public void AddUnnamed(string fields) => _unnamedFields = fields;

    /// <summary>Returns the client, or null if the line has none.</summary>
    /// <param name="doubt">Why the result may be a proxy; null if nothing suggests that.</param>
    public string? Choose(out string? doubt)
    {
        var peer = _peerAddress?.ToString() ?? _peer;
        if (_forwardedFor is null && _beforePeer.Length == 0)
        {
            doubt = _peerAddress is null ? null : DoubtInOtherHeaders(_peerAddress, [peer!]) ?? DoubtInUnnamedFields(_peerAddress);
            return peer;
        }

        string[] chain = [.. AddressList.Split(_forwardedFor ?? ""), .. _beforePeer, .. peer is null ? [] : (string[])[peer]];
        if (chain is not [.. var before, var last] || AddressList.AddressOf(last) is not { } nearest)
        {
            doubt = peer is not null && Array.Exists(chain, entry => AddressList.AddressOf(entry) is not null) ? Describe(peer, chain) : null;
            return peer;
        }

        var client = (given ?? TrustedProxies.Private).ClientOf(nearest, new HeaderDictionary { ["X-Forwarded-For"] = string.Join(',', before) });
        doubt = MayBeProxy(client, chain) ? Describe(client.ToString(), chain) : DoubtInOtherHeaders(client, chain);
        return client.ToString();
    }

    private static bool HasPort(string entry) => entry.Contains("]:", StringComparison.Ordinal) || entry.AsSpan().Count(':') == 1;

    private static bool MayBeClient(string entry) => HasPort(entry) ? AddressList.HasCallersPort(entry) : IsPublic(entry);

    private string? Describe(string client, string[] chain) => given == TrustedProxies.None
        ? null
        : $"counts for {LineText.Excerpt(client)} of '{LineText.Excerpt(string.Join(", ", chain))}'. Name all proxies with --trusted-proxies, or use none.";

    private bool MayBeProxy(IPAddress client, string[] chain)
    {
        // A server that has replaced its caller by the client has the client in the list, too. Entries after that one are no better choice.
        var before = chain[..Array.FindIndex(chain, entry => client.Equals(AddressList.AddressOf(entry)))];
        return (given ?? TrustedProxies.Private).IsTrusted(client)
            ? before.Length > 0
            : (given is null || TrustedProxies.Private.IsTrusted(client)) && Array.Exists(before, IsPublic);
    }

    private bool IsPeer(string entry) => _peerAddress is not null && _peerAddress.Equals(AddressList.AddressOf(entry));

    private string? DoubtInOtherHeaders(IPAddress client, string[] chain) =>
        _otherHeaders?.Select(header => DoubtInHeader(header.Field, header.Value, client, chain)).FirstOrDefault(doubt => doubt is not null);

    private string? DoubtInHeader(LogField field, string value, IPAddress client, string[] chain)
    {
        // A public caller may be a CDN, until the user has named the proxies.
        var other = AddressList.SplitFields(value).Select(AddressList.AddressOf)
            .Except([null, _lastPeer, .. chain.Select(AddressList.AddressOf)]).FirstOrDefault();
        if (other is null || !((given ?? TrustedProxies.Private).IsTrusted(client) || (given is null && !TrustedProxies.Private.IsTrusted(other))))
        {
            return null;
        }

        var advice = Array.TrueForAll(AddressList.Split(value), AddressList.IsEntry)
            ? $"Read that field with {field.OptionsAsClient ?? "$remote_addr in the pattern"}"
            : "Log X-Forwarded-For instead";
        return $"counts for {client}, but has {other} in {LineText.Excerpt(field.Attribute)}. {advice}, or use --trusted-proxies none.";
    }

    private string? DoubtInUnnamedFields(IPAddress peer) =>
        _unnamedFields is [_, ..] && (given ?? TrustedProxies.Private).IsTrusted(peer) && Array.Find(AddressList.SplitFields(_unnamedFields), MayBeClient) is { } other
            ? $"counts for {peer}, but has {other} in an unknown field. "
                + "Name that field $http_x_forwarded_for in a pattern for --format, or use --trusted-proxies none."
            : null;
}
