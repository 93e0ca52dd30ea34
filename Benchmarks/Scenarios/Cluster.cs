using Microsoft.Extensions.DependencyInjection;
using Throttle.Benchmarks.Grains;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Core;
using Throttle.Grains.Interfaces;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Measures decisions of one silo, for its hosted client and for an external one. For comparison: calls that do nothing to the same number
/// of grains, and RedisRateLimiting with a Redis server on this machine.
/// </summary>
internal static class Cluster
{
    private const string BareCall = "a bare Orleans call";
    private const int KeyCount = 10_000;
    private const int BatchSize = 100;

    public static async Task RunAsync(Session session)
    {
        var table = new Comparison(session, "Client, callers", BareCall, RedisLimiter.Name);
        await using var cluster = await BenchmarkCluster.StartAsync();
        using var servers = new Servers();
        await using var redis = Servers.IsMissing("redis-server", out var reason) ? null : await RedisLimiter.ConnectAsync(await servers.StartRedisAsync());
        if (reason is not null)
        {
            table.Skip(RedisLimiter.Name, reason);
        }

        await CompareAsync("hosted", cluster.Silo, KeyCount, callers: 100);
        await CompareAsync("external", cluster.External, KeyCount, callers: 1);
        await CompareAsync("external", cluster.External, KeyCount, callers: 100);
        await CompareAsync("external, one hot key", cluster.External, 1, callers: 100);

        async Task CompareAsync(string client, IServiceProvider services, int keys, int callers) => await table.AddAsync(
            FormattableString.Invariant($"{client}, {callers}"), [.. await ContendersAsync(services, keys, callers), .. Beside(redis, keys, callers)]);
    }

    private static async Task<Contender[]> ContendersAsync(IServiceProvider services, int keyCount, int callers)
    {
        var grains = services.GetRequiredService<IGrainFactory>();
        var throttle = services.GetRequiredService<IThrottle>();
        var keys = Loops.ShuffledKeys(keyCount);
        var requests = Array.ConvertAll(keys, Request);
        var batches = Enumerable.Range(0, Math.Max(1, keyCount / BatchSize))
            .Select(b => Enumerable.Range(b * BatchSize, BatchSize).Select(i => requests[i % keyCount]).ToArray()).ToArray();
        var empty = Array.ConvertAll(keys, key => grains.GetGrain<IEmptyGrain>(BucketGrainKey.Of(BenchmarkCluster.RuleId, key)));
        var buckets = Array.ConvertAll(keys, key => grains.GetGrain<ITokenBucketGrain>(BucketGrainKey.Of(BenchmarkCluster.RuleId, key)));

        // Activate every grain before the clock starts.
        foreach (var some in Enumerable.Range(0, keyCount).Chunk(BatchSize))
        {
            await Task.WhenAll(some.Select(i => Task.WhenAll(empty[i].DoAsync().AsTask(), throttle.AcquireAsync(requests[i]).AsTask())));
        }

        return
        [
            Loops.ByCallers("`IThrottle`", callers, async i => Loops.Must((await throttle.AcquireAsync(requests[i % keyCount])).IsAllowed)),
            Loops.ByCallers(
                $"`IThrottle`, {BatchSize} at once", callers, async i => (await throttle.ReserveEachAsync(batches[i % batches.Length])).Sum(d => Loops.Must(d.IsAllowed))),
            Loops.ByCallers("`ITokenBucketGrain`", callers, async i => Loops.Must((await buckets[i % keyCount].AcquireAsync()).IsAllowed)),
            Loops.ByCallers(BareCall, callers, async i => Loops.Must(await empty[i % keyCount].DoAsync())),
        ];
    }

    private static IEnumerable<Contender> Beside(RedisLimiter? redis, int keyCount, int callers)
    {
        var keys = Loops.ShuffledKeys(keyCount);
        return redis is null
            ? []
            : [Loops.ByCallers(RedisLimiter.Name, callers, async i => Loops.Must(await redis.TakeAsync(keys[i % keyCount])), [.. redis.Processes])];
    }

    private static ThrottleRequest Request(string key) => new(new Attributes("user", key));
}
