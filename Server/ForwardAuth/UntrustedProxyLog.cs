using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Server.Http;

namespace Throttle.Server.ForwardAuth;

/// <summary>Warns about a proxy whose headers are ignored. Anybody can send such headers, so it warns at most once a minute.</summary>
internal sealed partial class UntrustedProxyLog(TrustedProxies proxies, ThrottleApiOptions options, ILogger<UntrustedProxyLog> log)
{
    private static readonly string[] ProxyHeaders = ["X-Forwarded-For", "X-Forwarded-Uri", "X-Original-URI", "X-Original-URL", "Forwarded"];

    private long _quietUntil;

    public void Check(HttpContext context)
    {
        var address = context.Connection.RemoteIpAddress;
        if (proxies.IsTrusted(address) || !Array.Exists(ProxyHeaders, context.Request.Headers.ContainsKey))
        {
            return;
        }

        var (now, until) = (options.Clock.GetUtcNow().UtcTicks, Volatile.Read(ref _quietUntil));
        if (now >= until && Interlocked.CompareExchange(ref _quietUntil, now + TimeSpan.TicksPerMinute, until) == until)
        {
            LogUntrusted(log, address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "{Address} asks like a proxy, but is not trusted. All its clients count as one, and rules do not see their paths. If it is your proxy, add it to --trusted-proxies.")]
    private static partial void LogUntrusted(ILogger log, IPAddress? address);
}
