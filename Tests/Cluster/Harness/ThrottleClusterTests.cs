using Throttle.Client.Rules;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Harness;

public sealed class ThrottleClusterTests
{
    [Fact]
    public async Task Use_BeforeTheClientHasHeardOfAnOverride_RemovesIt()
    {
        var rule = LimitBy.TokenBucket("r", 5, "1/s", "user");
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [rule] });
        var rulesOfSilo = ThrottleCluster.RulesOf(cluster.Silos[0]);
        await ((ClusterRules)cluster.Rules).StopAsync();
        await rulesOfSilo.SetOverrideAsync(new("r", "ann", rule.Limit, new("test", "test")));

        await cluster.UseAsync(rule);

        Assert.Empty(rulesOfSilo.Overrides.All());
    }

    [Fact]
    public async Task Settle_CallHasReachedItsGrainButNotTheWaitQueue_WaitsUntilItHas()
    {
        var goOn = new TaskCompletionSource();
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.TokenBucket("r", 1, "1/s")],
            Silo = silo => silo.AddIncomingGrainCallFilter(DelayJoinAsync),
        });
        await cluster.Bucket("r").AcquireAsync();
        var waiting = cluster.Throttle.AcquireAsync(new([], 1, TimeSpan.FromSeconds(1))).AsTask();
        await Eventually.IsTrueAsync(() => cluster.Calls is { HeldInBuckets: 1, IsQuiet: true }, "the call has arrived");

        var settling = cluster.SettleAsync();
        var wasEarly = settling.IsCompleted;
        goOn.SetResult();
        await settling;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.False(wasEarly);
        Assert.True((await waiting).IsAllowed);

        async Task DelayJoinAsync(IIncomingGrainCallContext call)
        {
            if (call.MethodName == nameof(IBucketGrain.WaitAsync))
            {
                await goOn.Task;
            }

            await call.Invoke();
        }
    }
}
