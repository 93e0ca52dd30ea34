using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary><c>GET /v1/cluster</c>: shows the nodes.</summary>
internal sealed class ClusterEndpoint(INodes nodes)
{
    /// <summary>Shows the nodes, their versions, and how they work</summary>
    /// <remarks>A single server shows itself.</remarks>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.Cluster>> ShowAsync(CancellationToken cancellationToken)
    {
        var all = await nodes.GetAsync(cancellationToken).ConfigureAwait(false);
        return TypedResults.Ok(new Bodies.Cluster(
            all.Select(Bodies.Node.Of),
            all.Max(node => node.Details?.RulesVersion) ?? 0,
            all.SelectMany(node => node.Details?.Peers ?? []).Select(peer => new Bodies.Region(peer.Name, peer.Behind))));
    }
}
