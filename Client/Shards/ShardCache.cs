using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.GrainDirectory;
using Throttle.Client.Buckets;

namespace Throttle.Client.Shards;

/// <summary>
/// Finds the silo of a bucket by its shard, so that a new key needs no lookup in Orleans' grain directory, and no entry in memory. All other grains
/// get the cache that Orleans would have created. An application's own cache replaces this one, at the price of that lookup.
/// </summary>
internal sealed class ShardCache(IServiceProvider services, IOptions<GrainDirectoryOptions> options) : IGrainDirectoryCache, IAsyncDisposable, IDisposable
{
    /// <summary>The type of the grains that have shards.</summary>
    public static readonly GrainType Buckets = GrainType.Create("throttle-token-bucket");

    private readonly IGrainDirectoryCache _others = GrainDirectoryCacheFactory.CreateGrainDirectoryCache(
        services, new() { CacheSize = options.Value.CacheSize, MaximumCacheTTL = options.Value.MaximumCacheTTL });

    public IEnumerable<(GrainAddress ActivationAddress, int Version)> KeyValues => _others.KeyValues;

    // Orleans creates its cache before the services that call grains.
    private IShardRoutes Routes => field ??= services.GetRequiredService<IShardRoutes>();

    public bool LookUp(GrainId key, [NotNullWhen(true)] out GrainAddress? result, out int version)
    {
        if (ShardOf(key) is not { } shard)
        {
            return _others.LookUp(key, out result, out version);
        }

        result = Routes.Find(shard) is { } silo ? new() { GrainId = key, SiloAddress = silo } : null;
        version = 0;
        return result is not null;
    }

    public void AddOrUpdate(GrainAddress value, int version)
    {
        if (ShardOf(value.GrainId) is null)
        {
            _others.AddOrUpdate(value, version);
        }
    }

    public bool Remove(GrainId key) => _others.Remove(key);

    public bool Remove(GrainAddress key) => _others.Remove(key);

    public void Clear() => _others.Clear();

    public ValueTask DisposeAsync() => (_others as IAsyncDisposable)?.DisposeAsync() ?? default;

    public void Dispose() => DisposeAsync().AsTask().Ignore();

    private static int? ShardOf(GrainId grain) => grain.Type.Equals(Buckets) ? ShardNumber.OfGrainKey(grain.Key.AsSpan()) : null;
}
