using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.TestingHost;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Shards;

/// <summary>A shard holds <c>memory</c> buckets beside stored ones. They must not suffer from a store that does not answer.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SilentStoreTests
{
    private const int Limit = 100_000;

    private static readonly Rule Memory = LimitBy.TokenBucket("memory", Limit, $"{Limit}/m", "user") with { Durability = Durability.Memory };

    // It writes ahead, so each bucket wants to write its exact state when it leaves.
    private static readonly Rule Stored = LimitBy.TokenBucket("stored", Limit, $"{Limit}/m", "account") with { Durability = Durability.Persisted };

    [Fact]
    public async Task Join_WhileTheStoreIsSilent_MovesNoShardUntilItAnswers()
    {
        const int Keys = 100;
        using var log = new LoggedWarnings();
        await using var cluster = await StartAsync(1, log, options => options.RebalanceInterval = TimeSpan.FromMilliseconds(200));
        var (first, back) = (cluster.Silos[0], new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await AssertRemainingAsync(cluster, Keys, Limit - 1, "user", "account");
        cluster.Storage.Delay = grain => $"{grain.Type}" is "throttle-token-bucket" or "throttle-rules" ? back.Task : Task.CompletedTask;

        var joined = await cluster.Host.StartAdditionalSiloAsync();
        var noticing = Eventually.IsTrueAsync(() => OpenOn(first, Keys) < Keys || log.Contains("shards"), "the first silo has seen the join");
        await ClockOf(first).SkipUntilAsync(noticing);

        Assert.Equal(Keys, OpenOn(first, Keys));
        await AssertRemainingAsync(cluster, Keys, Limit - 2, "user", "account");
        back.SetResult();
        await Eventually.IsTrueAsync(() => OpenOn(joined, Keys) > Keys / 5, "the new silo has its share");
        await AssertRemainingAsync(cluster, Keys, Limit - 3, "user", "account");
    }

    /// <summary>If each step of the handover waited for the store, the stop would run out of time.</summary>
    [Fact]
    public async Task Stop_WhileTheStoreIsSilent_KeepsEveryCount()
    {
        const int Keys = 2_000;
        using var log = new LoggedWarnings();
        await using var cluster = await StartAsync(2, log, _ => { });
        var back = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await AssertRemainingAsync(cluster, Keys, Limit - 1, "user", "account");
        cluster.Storage.Delay = grain => $"{grain.Type}" is "throttle-token-bucket" or "throttle-rules" ? back.Task : Task.CompletedTask;

        await StopAsync(cluster, cluster.Silos[1], mostTimeouts: 9);

        await AssertRemainingAsync(cluster, Keys, Limit - 2, "user");
        Assert.Equal(0, cluster.Silos[0].ServiceProvider.GetRequiredService<ClusterLosses>().LatestLoss);
        cluster.Storage.Delay = null;
        back.SetException(new IOException("The store has dropped its connections."));
        await AssertRemainingAsync(cluster, Keys, Limit - 2, "account");
    }

    /// <summary>Stops a silo, and lets the time-out of storage pass whenever more writes hang. Further time-outs use up the time of the stop.</summary>
    private static async Task StopAsync(ThrottleCluster cluster, InProcessSiloHandle silo, int mostTimeouts)
    {
        var clock = ClockOf(silo);
        var silence = cluster.Storage.Delay!;
        var hanging = 0;
        cluster.Storage.Delay = grain =>
        {
            Interlocked.Increment(ref hanging);
            return silence(grain);
        };

        var stopping = cluster.Host.StopSiloAsync(silo);
        for (var timeouts = 0; timeouts < mostTimeouts && !stopping.IsCompleted; timeouts++)
        {
            var seen = 0;
            await Eventually.IsTrueAsync(() => stopping.IsCompleted || HasStalled(ref seen), "the stop ends, or waits for storage");
            Volatile.Write(ref hanging, 0);
            clock.Skip(Patience.OfStep);
        }

        await stopping;

        bool HasStalled(ref int seen)
        {
            var before = seen;
            seen = Volatile.Read(ref hanging);
            return seen > 0 && seen == before;
        }
    }

    private static SkippingClock ClockOf(InProcessSiloHandle silo) =>
        (SkippingClock)silo.ServiceProvider.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Messaging);

    private static int OpenOn(InProcessSiloHandle silo, int keys) =>
        Enumerable.Range(0, keys).Count(key => silo.Owned().Shards.Of(Memory.Id, $"{key}").State == ShardState.Open);

    private static async Task AssertRemainingAsync(ThrottleCluster cluster, int keys, long remaining, params string[] attributes)
    {
        var requests = Enumerable.Range(0, keys).SelectMany(key => attributes.Select(name => new ThrottleRequest([(name, $"{key}")])));
        foreach (var batch in requests.Chunk(200))
        {
            var decisions = await cluster.ThrottleOf(cluster.Silos[0]).ReserveEachAsync(batch);
            Assert.All(decisions, decision => Assert.Equal((remaining, null), (decision.Rules[0].Limiter.Remaining, decision.Error)));
        }
    }

    private static Task<ThrottleCluster> StartAsync(short silos, ILoggerProvider log, Action<BucketGrainOptions> configure) => ThrottleCluster.StartAsync(new()
    {
        Silos = silos,
        Rules = [Memory with { Prefetch = Prefetch.Off }, Stored with { Prefetch = Prefetch.Off }],
        Services = services => services.AddSingleton(log).AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, new SkippingClock()),
        Buckets = options =>
        {
            configure(options);
        },
    });
}
