using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Orleans.Metadata;
using Throttle.Client;

namespace Throttle.Grains.Membership;

/// <summary>The members of the cluster without the silos that lack Throttle's grains. Safe for concurrent use.</summary>
/// <remarks>
/// A silo's grain manifest tells whether it is a host. Orleans has manifests only of active silos, so this class remembers them until the silo
/// leaves the membership table.
/// </remarks>
/// <param name="members">All members.</param>
/// <param name="self">This silo.</param>
/// <param name="manifests">The manifests of the active silos; null without an Orleans runtime, in which case every silo is a host.</param>
internal sealed class HostMembership(IClusterMembershipService members, ILocalSiloDetails self, IClusterManifestProvider? manifests = null)
    : IClusterMembershipService
{
    private readonly Lock _learning = new();
    private volatile ImmutableDictionary<SiloAddress, bool> _isHost = ImmutableDictionary<SiloAddress, bool>.Empty;
    private volatile ImmutableHashSet<SiloAddress> _departed = [];
    private volatile Seen? _seen;

    // Orleans announces a manifest before its provider returns it as the current one.
    private volatile ClusterManifest? _newest;

    /// <summary>Whether the cluster can have silos without Throttle.</summary>
    public bool MayBeMixed => manifests is not null;

    /// <summary>The latest members. A silo whose manifest is not known yet counts as a host, and a departed one as dead.</summary>
    public ClusterMembershipSnapshot CurrentSnapshot
    {
        get
        {
            var (all, manifest, seen) = (members.CurrentSnapshot, manifests?.Current, _seen);
            var departed = _departed;
            if (seen is null || !seen.IsOf(all, manifest, departed))
            {
                var hosts = manifest is null ? all : Narrow(all, Learn(manifest));
                _seen = seen = new(all, manifest, departed, MarkDead(hosts, departed));
            }

            return seen.Hosts;
        }
    }

    /// <summary>The hosts that have said goodbye, but are still active in the membership table. They could not write to it.</summary>
    public IEnumerable<SiloAddress> Departed => _departed.Where(IsListedAsActive).Order();

    /// <summary>
    /// The versions of the members, each as soon as the manifests of its active silos are known. All hosts therefore see the same active silos in a
    /// version. A version is skipped if one of its silos leaves before that.
    /// </summary>
    public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => MayBeMixed ? FollowAsync(CancellationToken.None) : members.MembershipUpdates;

    /// <summary>The silos that are known to lack Throttle's grains, including dead ones.</summary>
    public IEnumerable<SiloAddress> Outsiders => OutsidersOf(_isHost);

    /// <summary>Whether one of the <see cref="Outsiders"/> is active.</summary>
    public bool HasActiveOutsiders => Outsiders.Any(silo => members.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active);

    /// <summary>The hosts in the newest manifest that this class has seen, with the properties by which they describe themselves.</summary>
    public IEnumerable<(SiloAddress Silo, IReadOnlyDictionary<string, string> Properties)> ActiveHosts =>
        from silo in _newest?.Silos ?? ImmutableDictionary<SiloAddress, GrainManifest>.Empty
        let properties = ClusterFormat.PropertiesOf(silo.Value)
        where properties is not null
        select (silo.Key, (IReadOnlyDictionary<string, string>)properties);

    public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) =>
        members.Refresh(minimumVersion, cancellationToken);

    public Task<bool> TryKill(SiloAddress siloAddress) => members.TryKill(siloAddress);

    /// <summary>Counts a host as dead that has said goodbye, unless the membership table shows its stop already.</summary>
    public void NoteGoodbye(SiloAddress silo)
    {
        lock (_learning)
        {
            if (IsListedAsActive(silo))
            {
                _departed = [silo, .. _departed.Where(members.CurrentSnapshot.Members.ContainsKey)];
            }
        }
    }

    /// <summary>Completes when each silo that is active now has a known manifest, or is no longer active.</summary>
    public Task IdentifyAsync(CancellationToken cancellationToken) => IdentifyAsync(members.CurrentSnapshot, cancellationToken);

    private static IEnumerable<SiloAddress> OutsidersOf(ImmutableDictionary<SiloAddress, bool> isHost) =>
        isHost.Where(silo => !silo.Value).Select(silo => silo.Key);

    private static ClusterMembershipSnapshot Narrow(ClusterMembershipSnapshot all, ImmutableDictionary<SiloAddress, bool> isHost) =>
        isHost.ContainsValue(false) ? new(all.Members.RemoveRange(OutsidersOf(isHost)), all.Version) : all;

    private static ClusterMembershipSnapshot MarkDead(ClusterMembershipSnapshot hosts, ImmutableHashSet<SiloAddress> departed)
    {
        var marked = hosts.Members;
        foreach (var member in hosts.Members.Values.Where(member => departed.Contains(member.SiloAddress)))
        {
            marked = marked.SetItem(member.SiloAddress, new(member.SiloAddress, SiloStatus.Dead, member.Name));
        }

        return marked == hosts.Members ? hosts : new(marked, hosts.Version);
    }

    private bool IsListedAsActive(SiloAddress silo) => members.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active;

    private async Task IdentifyAsync(ClusterMembershipSnapshot snapshot, CancellationToken cancellationToken)
    {
        if (manifests is null || IsSettled(manifests.Current))
        {
            return;
        }

        // Orleans publishes a manifest for each version of the members, so the death of a silent silo also ends the wait.
        await manifests.Updates.AnyAsync(IsSettled, cancellationToken).ConfigureAwait(false);

        bool IsSettled(ClusterManifest manifest) =>
            Unknown(snapshot, Learn(manifest)).All(silo => members.CurrentSnapshot.GetSiloStatus(silo) != SiloStatus.Active);
    }

    private async IAsyncEnumerable<ClusterMembershipSnapshot> FollowAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var snapshot in members.MembershipUpdates.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await IdentifyAsync(snapshot, cancellationToken).ConfigureAwait(false);
            var isHost = _isHost;
            if (!Unknown(snapshot, isHost).Any())
            {
                yield return Narrow(snapshot, isHost);
            }
        }
    }

    private IEnumerable<SiloAddress> Unknown(ClusterMembershipSnapshot snapshot, ImmutableDictionary<SiloAddress, bool> isHost) => snapshot.Members
        .Where(member => member.Value.Status == SiloStatus.Active && !member.Key.Equals(self.SiloAddress) && !isHost.ContainsKey(member.Key))
        .Select(member => member.Key);

    private ImmutableDictionary<SiloAddress, bool> Learn(ClusterManifest manifest)
    {
        lock (_learning)
        {
            _newest = _newest is { } newest && newest.Version > manifest.Version ? newest : manifest;
            var listed = members.CurrentSnapshot.Members;
            return _isHost = _isHost
                .RemoveRange(_isHost.Keys.Where(silo => !listed.ContainsKey(silo)))
                .SetItems(manifest.Silos.Select(silo => KeyValuePair.Create(silo.Key, ClusterFormat.PropertiesOf(silo.Value) is not null)));
        }
    }

    private sealed record Seen(ClusterMembershipSnapshot All, ClusterManifest? Manifest, object Departed, ClusterMembershipSnapshot Hosts)
    {
        public bool IsOf(ClusterMembershipSnapshot all, ClusterManifest? manifest, object departed) =>
            ReferenceEquals(All, all) && ReferenceEquals(Manifest, manifest) && ReferenceEquals(Departed, departed);
    }
}
