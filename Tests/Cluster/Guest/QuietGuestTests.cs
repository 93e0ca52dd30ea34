using Orleans.TestingHost;
using Throttle.Client.Buckets;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Lifetime;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Orleans logs each placement, traces each call, and places grains by the number of activations.</summary>
[Trait("Category", "Exhaustive")]
public sealed class QuietGuestTests : IAsyncLifetime
{
    private readonly ApplicationCluster _app = new(
        LimitBy.TokenBucket("api", 10, "10/m", "user"), LimitBy.Queue("mail", 10, "1/s", "user"));

    private int _openingCalls;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task StartJoinAndStop_WhileIdle_NeedFewGrainsAndCalls()
    {
        var first = await _app.StartAsync(AddThrottle);
        await SpreadAsync(first);
        var second = await _app.StartAsync(AddThrottle);
        await SpreadAsync(first, second);
        Assert.InRange(await CountActivationsAsync(), 1, 3);

        await _app.StopAsync(first);
        await SpreadAsync(second);

        Assert.InRange(_openingCalls, 1, 30);
    }

    [Fact]
    public async Task ApplicationGrains_BesideIdleShards_SpreadEvenly()
    {
        var host = await _app.StartAsync(AddThrottle);
        await _app.StartAsync();
        await SpreadAsync(host);
        var management = GrainsOf(host).GetGrain<IManagementGrain>(0);

        foreach (var keys in Enumerable.Range(0, 2_000).Chunk(100))
        {
            await management.ForceRuntimeStatisticsCollection([]);
            await Task.WhenAll(keys.Select(key => GrainsOf(_app.Silos[key % 2]).GetGrain<IShopGrain>(key).CountAsync()));
        }

        var grains = await management.GetDetailedGrainStatistics();
        Assert.InRange(grains.Count(grain => $"{grain.GrainId.Type}" == "shop" && grain.SiloAddress.Equals(host.SiloAddress)), 800, 1_200);
    }

    [Fact]
    public async Task MemoryStorage_FromStartToStop_NeedsFewReadsAndLogsNoFailure()
    {
        var reads = 0;
        var host = await _app.StartAsync(silo =>
        {
            AddThrottle(silo);
            silo.AddMemoryGrainStorage("throttle").AddOutgoingGrainCallFilter(call =>
            {
                Interlocked.Add(ref reads, call.MethodName.StartsWith("ReadState", StringComparison.Ordinal) ? 1 : 0);
                return call.Invoke();
            });
        });
        await SpreadAsync(host);
        Assert.InRange(reads, 1, 5);

        await GrainsOf(host).GetGrain<IUsageGrain>(IUsageGrain.Key).ReportAsync("node", 1, []);
        await _app.StopAsync(host);

        Assert.DoesNotContain(_app.Warnings, warning => warning.Contains("usage", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Poll_OfTheRules_TellsItsTargetNotToSample()
    {
        var parent = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await _app.StartAsync(silo => AddLazily(silo.AddIncomingGrainCallFilter(call =>
        {
            if (call.MethodName == nameof(IRuleGrain.WatchAsync))
            {
                parent.TrySetResult(RequestContext.Get("traceparent") as string);
            }

            return call.Invoke();
        })));

        await Eventually.IsTrueAsync(() => parent.Task.IsCompleted, "the silo polls its rules");
        Assert.EndsWith("-00", await parent.Task, StringComparison.Ordinal);
    }

    private static Task SpreadAsync(params InProcessSiloHandle[] hosts) => Eventually.IsTrueAsync(
        () =>
        {
            var open = Array.ConvertAll(hosts, host => host.Owned().Shards.All.Count(shard => shard.State == ShardState.Open));
            return open.Sum() == ShardNumber.Count && open.Min() > ShardNumber.Count / 3;
        },
        "all shards are open and spread");

    private async Task<int> CountActivationsAsync()
    {
        var grains = await GrainsOf(_app.Silos[0]).GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics();
        return grains.Count(grain => grain.GrainType.StartsWith("Throttle.", StringComparison.Ordinal));
    }

    private void AddLazily(ISiloBuilder silo)
    {
        _app.AddThrottle(silo);
        silo.AddThrottleGrains(options => options.RebalanceInterval = TimeSpan.FromMilliseconds(100));
    }

    private void AddThrottle(ISiloBuilder silo)
    {
        AddLazily(silo);
        silo.AddThrottleGrains(options => options.OpensUnusedShards = true);
        silo.AddOutgoingGrainCallFilter(call =>
        {
            string[] starts = ["OpenShards", "Consent", "TakePage"];
            if (Array.Exists(starts, start => call.MethodName.StartsWith(start, StringComparison.Ordinal)))
            {
                Interlocked.Increment(ref _openingCalls);
            }

            return call.Invoke();
        });
    }
}
