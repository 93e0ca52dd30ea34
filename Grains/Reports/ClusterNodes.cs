using Throttle.Core.Usage;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Reports;

/// <summary>The silos of the cluster, except those that have ended.</summary>
internal sealed class ClusterNodes(SiloAgents agents, IClusterMembershipService membership) : INodes
{
    public async ValueTask<IReadOnlyList<NodeStatus>> GetAsync(CancellationToken cancellationToken = default)
    {
        var members = membership.CurrentSnapshot.Members.Values.Where(member => StatusOf(member) is not null).ToArray();
        var answers = await agents.AskAsync(
            members.Select(member => member.SiloAddress), agent => agent.GetDetailsAsync()!, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return
        [
            .. members.Zip(answers, (member, details) => new NodeStatus(
                    member.SiloAddress.ToParsableString(),
                    member.SiloAddress.Endpoint.ToString(),
                    details is null && member.Status == SiloStatus.Active ? "silent" : StatusOf(member)!,
                    details?.ToDetails()))
                .OrderBy(node => node.Name, StringComparer.Ordinal),
        ];
    }

    private static string? StatusOf(ClusterMember member) => member.Status switch
    {
        SiloStatus.Active => "active",
        SiloStatus.Created or SiloStatus.Joining => "joining",
        SiloStatus.ShuttingDown or SiloStatus.Stopping => "stopping",
        _ => null,
    };
}
