namespace Throttle.AspNetCore.Regions;

/// <summary>How a region reaches its peers.</summary>
/// <param name="Name">The name of this region.</param>
/// <param name="Endpoints">The endpoints of the peers.</param>
/// <param name="Token">Returns the peer token, which may be rotated.</param>
internal sealed record PeerSettings(string Name, IReadOnlyList<Uri> Endpoints, Func<string?> Token)
{
    public const string Path = "/v1/regions";

    public static PeerSettings Default { get; } = new("", [], () => null);

    /// <summary>The time for which changes are collected before they are sent.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The interval at which an idle link checks whether its peer lacks anything.</summary>
    public TimeSpan CheckInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the links exchange by themselves.</summary>
    public bool IsAutomatic { get; init; } = true;

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public int? JitterSeed { get; init; }

    public Func<HttpMessageHandler> CreateHandler { get; init; } = () => new SocketsHttpHandler
    {
        // A redirect must not send the token to another address.
        AllowAutoRedirect = false,
        UseCookies = false,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
    };

    /// <summary>Returns the endpoint behind the address of a peer; null if the address is invalid.</summary>
    public static Uri? EndpointOf(string peer) =>
        Uri.TryCreate(peer, UriKind.Absolute, out var uri)
        && (uri.Scheme == Uri.UriSchemeHttp || uri.Scheme == Uri.UriSchemeHttps)
        && uri is { Query: "", Fragment: "", UserInfo: "" }
            ? new Uri($"{uri.AbsoluteUri.TrimEnd('/')}{Path}")
            : null;

    /// <summary>Whether the token would travel to this endpoint without encryption.</summary>
    public static bool IsExposed(Uri endpoint) => endpoint.Scheme == Uri.UriSchemeHttp && !endpoint.IsLoopback;
}
