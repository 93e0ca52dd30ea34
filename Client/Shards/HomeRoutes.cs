using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;
using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Shards;

/// <summary>
/// Lets a silo without Throttle's grains send each call to the home of its shard, where the shard is except just after a join or during a
/// stop. It takes the place of the application's directory, which has no entries of buckets. Safe for concurrent use.
/// </summary>
internal sealed class HomeRoutes(IServiceProvider services) : IShardRoutes, IGrainDirectoryResolver, IGrainDirectory
{
    // It is read at once, because Orleans also asks for a directory when a late message reaches a disposed silo.
    private readonly bool _isHost = services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IOwnedBuckets));
    private volatile Seen? _seen;

    // Orleans creates its directories before these services.
    private IClusterManifestProvider Manifests => field ??= services.GetRequiredService<IClusterManifestProvider>();

    private IClusterMembershipService Membership => field ??= services.GetRequiredService<IClusterMembershipService>();

    public SiloAddress? Find(int shard)
    {
        var hosts = FindHosts();
        return hosts.Length > 0 ? ShardHome.Of(shard, hosts) : null;
    }

    public bool TryResolveGrainDirectory(
        GrainType grainType, GrainProperties? properties, [NotNullWhen(true)] out IGrainDirectory? grainDirectory)
    {
        grainDirectory = !_isHost && grainType.Equals(ShardCache.Buckets) ? this : null;
        return grainDirectory is not null;
    }

    public Task<GrainAddress?> Lookup(GrainId grainId)
    {
        var home = Find(ShardNumber.OfGrainKey(grainId.Key.AsSpan()));
        return Task.FromResult(home is null ? null : new GrainAddress { GrainId = grainId, SiloAddress = home });
    }

    public Task<GrainAddress?> Register(GrainAddress address) => throw new NotSupportedException("This silo hosts no buckets.");

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;

    private SiloAddress[] FindHosts()
    {
        var manifest = Manifests.Current;
        var members = Membership.CurrentSnapshot;
        if (_seen is { } seen && ReferenceEquals(seen.Manifest, manifest) && ReferenceEquals(seen.Members, members))
        {
            return seen.Hosts;
        }

        SiloAddress[] hosts =
        [
            .. manifest.Silos
                .Where(silo => ClusterFormat.PropertiesOf(silo.Value) is not null && members.GetSiloStatus(silo.Key) == SiloStatus.Active)
                .Select(silo => silo.Key),
        ];
        _seen = new(manifest, members, hosts);
        return hosts;
    }

    private sealed record Seen(ClusterManifest Manifest, ClusterMembershipSnapshot Members, SiloAddress[] Hosts);
}
