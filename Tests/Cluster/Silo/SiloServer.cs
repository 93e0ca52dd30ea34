using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Server;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>Starts a server with a silo on free ports of this machine.</summary>
internal static class SiloServer
{
    /// <summary>Starts one.</summary>
    /// <param name="settings">Settings beyond the ports, such as <c>Cluster:Data</c>. A later one replaces an earlier one.</param>
    /// <param name="virtualClock">The time at which the clock stands still; null for the clock of the machine.</param>
    /// <param name="configure">Changes the server before it starts; null for no change.</param>
    /// <param name="addServices">Adds services before the silo adds its own; null for none.</param>
    public static Task<ThrottleServer> StartAsync(
        IEnumerable<(string Key, string Value)> settings,
        DateTimeOffset? virtualClock = null,
        Action<ServerBuilder>? configure = null,
        Action<IServiceCollection>? addServices = null)
    {
        var values = new Dictionary<string, string?>
        {
            ["Urls"] = "http://127.0.0.1:0",
            ["Redis:Port"] = "0",
            ["Grpc:Port"] = "0",
            ["Cluster:GatewayPort"] = "0",
            ["Cluster:DetectionTime"] = Patience.OfDetection,
        };
        foreach (var (key, value) in settings)
        {
            values[key] = value;
        }

        var engine = new SiloEngine(() => IPAddress.Loopback, hasCommonClock: virtualClock is not null);
        var server = new ServerBuilder(engine) { AddServices = addServices };
        server.Bind("/no/such/folder", values);
        server.Options.VirtualClock = virtualClock;
        configure?.Invoke(server);
        return server.StartAsync();
    }
}
