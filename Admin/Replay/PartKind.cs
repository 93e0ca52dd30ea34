namespace Throttle.Server.Replay;

/// <summary>The meaning of a field of a recording. It decides how the field is read.</summary>
internal enum PartKind
{
    /// <summary>Text that becomes an attribute as it is.</summary>
    Text,

    /// <summary>The client's address, perhaps with a port; or a list of addresses, as in <c>X-Forwarded-For</c>.</summary>
    Ip,

    /// <summary>The client's address, always with a port. An IPv6 address may lack its brackets.</summary>
    EndPoint,

    /// <summary>The host that was asked, perhaps with a port.</summary>
    Host,

    /// <summary>The method.</summary>
    Method,

    /// <summary>The target as the client wrote it: a path with a query, or a whole url.</summary>
    Target,

    /// <summary>The path as the server read it, decoded and without a query; used if there is no target.</summary>
    DecodedPath,

    /// <summary>A whole request line, such as <c>GET /path HTTP/1.1</c>.</summary>
    Line,

    /// <summary>A number of bytes, which is 0 where the recording has a dash.</summary>
    Bytes,

    /// <summary>The instant.</summary>
    At,

    /// <summary>The instant, used if there is no field of the kind <see cref="At"/>.</summary>
    RoughAt,

    /// <summary>The date for a field that has only the time of day, or a whole instant.</summary>
    Date,

    /// <summary><c>X-Forwarded-For</c>. Its addresses come before those of the field of the kind <see cref="Ip"/>.</summary>
    ForwardedFor,

    /// <summary>Another header in which proxies name the client, such as <c>X-Real-IP</c>. It can raise a doubt, but is never the client.</summary>
    ClientHeader,
}
