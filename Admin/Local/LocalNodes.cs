using System.Reflection;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Throttle.Core.Local;
using Throttle.Core.Regions;
using Throttle.Core.Usage;

namespace Throttle.Server.Local;

/// <summary>The only node of a server that keeps its buckets in this process.</summary>
internal sealed class LocalNodes(LocalThrottle throttle, IServer server, IPeerExchange? exchange = null) : INodes
{
    public async ValueTask<IReadOnlyList<NodeStatus>> GetAsync(CancellationToken cancellationToken = default)
    {
        var usage = await throttle.Usage.GetAsync(cancellationToken).ConfigureAwait(false);
        var version = typeof(LocalNodes).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion;
        return
        [
            new(
                usage.Nodes[0].Name,
                server.Features.Get<IServerAddressesFeature>()?.Addresses.FirstOrDefault() ?? "",
                "active",
                new(version, usage.Since, throttle.Rules.Current.Version, throttle.BucketCount, Storage: null, exchange?.Peers ?? [])),
        ];
    }
}
