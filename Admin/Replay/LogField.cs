namespace Throttle.Server.Replay;

/// <summary>The use of a field of a recording.</summary>
/// <param name="Kind">How it is read.</param>
/// <param name="Attribute">The attribute it becomes; not used for instants, request lines and targets.</param>
internal readonly record struct LogField(PartKind Kind, string Attribute)
{
    /// <summary>The options that would read this field as the client; null outside JSON and tables.</summary>
    public string? OptionsAsClient { get; init; }

    /// <summary>The client's address, always with a port.</summary>
    public static LogField ClientWithPort { get; } = new(PartKind.EndPoint, "ip");

    /// <summary>The field that becomes this attribute; those that every front makes are put into their normal form.</summary>
    public static LogField For(string attribute) => new(
        attribute switch
        {
            "ip" => PartKind.Ip,
            "host" => PartKind.Host,
            "method" => PartKind.Method,
            "path" => PartKind.Target,
            "bytes" => PartKind.Bytes,
            _ => Other(attribute).Kind,
        },
        attribute);

    /// <summary>The field that the user has named for an attribute. A client's field with a name such as <c>client:port</c> ends in a port.</summary>
    public static LogField For(string attribute, string field) =>
        attribute is "ip" && field.EndsWith("port", StringComparison.OrdinalIgnoreCase) ? ClientWithPort : For(attribute);

    /// <summary>A field that becomes an attribute of its own name. Logs have several names for <c>X-Forwarded-For</c>.</summary>
    public static LogField Other(string name) =>
        new(IsForwardedFor(name) ? PartKind.ForwardedFor : IsClientHeader(name) ? PartKind.ClientHeader : PartKind.Text, name);

    /// <summary>The use of a request header; null for one with which a client could set an attribute that the log defines.</summary>
    public static LogField? OfHeader(string name) => name.ToLowerInvariant() switch
    {
        "user-agent" => For("agent"),
        "x-forwarded-for" => For("x-forwarded-for"),
        "" or "ip" or "host" or "method" or "path" or "query" or "user" or "status" or "bytes" or "agent" => null,
        var other => new LogField(IsClientHeader(other) ? PartKind.ClientHeader : PartKind.Text, other),
    };

    private static bool IsForwardedFor(string name) =>
        name.Equals("xff", StringComparison.OrdinalIgnoreCase)
        || (name.EndsWith("for", StringComparison.OrdinalIgnoreCase) && LettersOf(name) is "forwardedfor" or "xforwardedfor" or "proxyaddxforwardedfor");

    private static bool IsClientHeader(string name) =>
        name.Equals("forwarded", StringComparison.OrdinalIgnoreCase)
        || (name.EndsWith("ip", StringComparison.OrdinalIgnoreCase)
            && LettersOf(name) is "realip" or "originalip" or "xrealip" or "xclientip" or "trueclientip" or "cfconnectingip");

    private static string LettersOf(string name) => string.Concat(name.Where(char.IsLetter)).ToLowerInvariant();
}
