using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.TestingHost;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Lifetime;

/// <summary>Clusters for which a single activation is one too many.</summary>
internal static class CrowdedCluster
{
    public static readonly TimeSpan IdleTime = new BucketGrainOptions().IdleTime;

    /// <summary>The time after which the sweep checks a bucket again that had to stay.</summary>
    public static readonly TimeSpan RecheckTime = TimeSpan.FromMinutes(1) + IdleTime;

    public static async Task<ThrottleCluster> StartAsync(short silos, Rule[] rules, Action<BucketGrainOptions>? configure = null)
    {
        var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = silos,
            Rules = rules,
            Buckets = options =>
            {
                (options.FewActivations, options.IsStoreSwept) = (0, true);
                configure?.Invoke(options);
            },
        });

        // The first key of a shard that is not open yet gets its grain.
        if (cluster.Silos[0].ServiceProvider.GetRequiredService<IOptions<BucketGrainOptions>>().Value.LongTail)
        {
            await cluster.OpenShardsAsync();
        }

        return cluster;
    }

    public static OwnedBuckets Owned(this InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<OwnedBuckets>();

    /// <summary>Counts the rows that hold the state of a bucket.</summary>
    public static int Sleeping(this InProcessSiloHandle silo) =>
        silo.Owned().Tables.Sum(table => table.Buckets.Count(entry => entry.Value is BucketRow));

    /// <summary>Lets every owner leave after each call, however busy its key is.</summary>
    public static void SleepAtOnce(BucketGrainOptions options) => (options.FewActivations, options.IdleTime) = (0, TimeSpan.Zero);

    /// <summary>Asks in the first silo, and returns the remaining permits; -1 for a refusal.</summary>
    public static async Task<long> TakeAsync(this ThrottleCluster cluster, string user, long permits = 1)
    {
        var decision = await cluster.ThrottleOf(cluster.Silos[0]).AcquireAsync([("user", user)], permits);
        Assert.All(decision.Rules, rule => Assert.Null(rule.Error));
        return decision.IsAllowed ? decision.Remaining : -1;
    }

    /// <summary>Returns the keys of the activated buckets, in order.</summary>
    public static async Task<string[]> ActiveAsync(this ThrottleCluster cluster) =>
    [
        .. (await cluster.Client.GetGrain<IManagementGrain>(0).GetActiveGrains(GrainType.Create("throttle-token-bucket")))
            .Select(grain => $"{grain.Key}").Order(StringComparer.Ordinal),
    ];

    /// <summary>Sweeps all silos until exactly these buckets are activated.</summary>
    public static Task SweepUntilAsync(this ThrottleCluster cluster, params string[] active) => Eventually.IsTrueAsync(
        async () =>
        {
            cluster.Sweep();
            return (await cluster.ActiveAsync()).SequenceEqual(active, StringComparer.Ordinal);
        },
        $"the activated buckets are [{string.Join(", ", active)}]");

    /// <summary>Moves the clock, and returns once the silo's own sweep has called the grain of a stored row.</summary>
    public static async Task WakeRowAsync(this ThrottleCluster cluster, TimeSpan after)
    {
        var woken = cluster.Calls.NextArrivalAsync(nameof(IBucketGrain.RunAsync));
        await cluster.AdvanceAsync(after);
        await woken;
    }

    /// <summary>Ends the faults of storage, and moves the clock until a bucket has repeated its failed write.</summary>
    public static Task RepairStorageAsync(this ThrottleCluster cluster, string ruleId, string key)
    {
        var grain = cluster.Bucket(ruleId, key).GetGrainId();
        var storage = cluster.Storage;
        var before = storage.WritesOf(grain);
        var flushInterval = new BucketGrainOptions().FlushInterval;
        storage.Break(null);
        return cluster.FollowTimersAsync(
            flushInterval, storage.Changed, () => storage.WritesOf(grain) > before, $"{grain} is written");
    }

    public static void Sweep(this ThrottleCluster cluster) =>
        cluster.Silos.ToList().ForEach(silo => silo.ServiceProvider.GetRequiredService<IdleBuckets>().Sweep());
}
