using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Shards;

/// <summary>Lists and erasures ask each silo at another instant, and a bucket can move in between.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SearchTests
{
    private static readonly Rule Memory = LimitBy.TokenBucket("memory", 10, "10/m", "user") with { Durability = Durability.Memory, Prefetch = Prefetch.Off };

    private Func<IOutgoingGrainCallContext, Task> _send = call => call.Invoke();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task List_WhileABucketMovesToASiloThatHasAnswered_HasIt(bool isStop)
    {
        await using var cluster = await StartAsync();
        MoveBetweenAnswers(cluster, nameof(ISiloAgent.ListBucketsAsync), isStop);

        var page = await cluster.Silos[0].ServiceProvider.GetRequiredService<IBucketList>().ListAsync(Memory.Id, null, 10);

        Assert.Empty(page!.Silent);
        Assert.Equal(["ann", "bob"], page.Buckets.Select(bucket => bucket.Key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Erase_WhileABucketMovesToASiloThatHasAnswered_ErasesIt(bool isStop)
    {
        await using var cluster = await StartAsync();
        MoveBetweenAnswers(cluster, nameof(ISiloAgent.FindCustomerAsync), isStop);

        await AssertErasesAsync(cluster);
    }

    [Fact]
    public async Task Erase_WhileASiloEndsUnderOneOfItsCalls_IsRepeated()
    {
        await using var cluster = await StartAsync();
        var (leaving, calls) = (await cluster.Host.StartAdditionalSiloAsync(), 0);
        _send = async call =>
        {
            if (call.MethodName == nameof(ISiloAgent.ForgetCustomerAsync) && Interlocked.Increment(ref calls) == 1)
            {
                await Task.Run(() => cluster.Host.StopSiloAsync(leaving));
                throw new SiloUnavailableException();
            }

            await call.Invoke();
        };

        await AssertErasesAsync(cluster);
    }

    private static async Task AssertErasesAsync(ThrottleCluster cluster)
    {
        var (erasure, throttle) = (cluster.Silos[0].ServiceProvider.GetRequiredService<IErasure>(), cluster.ThrottleOf(cluster.Silos[0]));

        var (erased, _) = await erasure.EraseAsync(new(cluster.Rules.Current, "ann", null), [], isDryRun: false, default);

        Assert.Equal([(Memory.Id, "ann")], erased);
        Assert.Equal(10, (await throttle.InspectAsync(Memory.Id, "ann"))!.Value.Limiter.Remaining);
        Assert.Equal(9, (await throttle.InspectAsync(Memory.Id, "bob"))!.Value.Limiter.Remaining);
    }

    private void MoveBetweenAnswers(ThrottleCluster cluster, string method, bool isStop)
    {
        var (to, from, answered) = (cluster.Silos[0], cluster.Silos[1], new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var moved = Task.Run(async () =>
        {
            await answered.Task;
            await (isStop ? cluster.Host.StopSiloAsync(from) : cluster.MoveShardAsync(to, Memory.Id, "ann"));
        });
        _send = async call =>
        {
            var isToOldHost = $"{call.TargetId}".Contains(from.SiloAddress.ToParsableString(), StringComparison.Ordinal);
            await (call.MethodName == method && isToOldHost ? moved : Task.CompletedTask);
            await call.Invoke();
            _ = call.MethodName == method && answered.TrySetResult();
        };
    }

    private async Task<ThrottleCluster> StartAsync()
    {
        var cluster = await ThrottleCluster.StartAsync(new()
        {
            Rules = [Memory],
            Services = services =>
            {
                new CallFilter(call => _send(call)).AddTo(services);
            },
            Buckets = options => options.RebalanceInterval = Timeout.InfiniteTimeSpan,
        });
        await cluster.MoveShardAsync(cluster.Silos[1], Memory.Id, "ann");
        await cluster.MoveShardAsync(cluster.Silos[0], Memory.Id, "bob");
        await cluster.ThrottleOf(cluster.Silos[0]).ReserveEachAsync([new([("user", "ann")]), new([("user", "bob")])]);
        return cluster;
    }
}
