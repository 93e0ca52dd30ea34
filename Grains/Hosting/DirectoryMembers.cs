using System.Runtime.CompilerServices;
using Throttle.Grains.Membership;

namespace Throttle.Grains.Hosting;

/// <summary>
/// The silos in the ring of the distributed directory. They are chosen after the directory was created, because only then is it known whether other
/// grains use it too: Orleans' test host makes an existing instance its default.
/// </summary>
internal sealed class DirectoryMembers(IClusterMembershipService all, HostMembership hosts) : IClusterMembershipService
{
    private readonly TaskCompletionSource _chosen = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isOnlyHosts;

    public ClusterMembershipSnapshot CurrentSnapshot => Members.CurrentSnapshot;

    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => FollowAsync(CancellationToken.None);

    private IClusterMembershipService Members => _isOnlyHosts ? hosts : all;

    public void Choose(bool isOnlyHosts)
    {
        _isOnlyHosts = isOnlyHosts;
        _chosen.SetResult();
    }

    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
        all.Refresh(minimumVersion, cancellationToken);

    public Task<bool> TryKill(SiloAddress siloAddress) => all.TryKill(siloAddress);

    private async IAsyncEnumerable<ClusterMembershipSnapshot> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await _chosen.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var snapshot in Members.MembershipUpdates.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            yield return snapshot;
        }
    }
}
