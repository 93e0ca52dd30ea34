using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>Buckets that are asked without a message, by callers in their own silo.</summary>
public sealed class LendingTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private static readonly Rule Memory = LimitBy.TokenBucket("fast", 10, "10/m", "user") with { Durability = Durability.Memory };

    private static int _users;

    // Each test has a bucket of its own: silos may remember for a while where one was that has ended.
    private readonly string _user = $"{Interlocked.Increment(ref _users)}";

    private ThrottleCluster Cluster => shared.Cluster;

    private int Messages => Cluster.Calls.SentOf(nameof(IBucketGrain.AcquireAsync));

    [Fact]
    public async Task Acquire_InTheOwnersSilo_NeedsNoMessages()
    {
        var throttle = await PlaceAsync(Memory, Cluster.Silos[1]);
        await throttle.AcquireAsync([("user", _user)]);
        var before = Messages;

        for (var left = 8; left >= 0; left--)
        {
            await CatchUpAsync();
            Assert.Equal(left, (await throttle.AcquireAsync([("user", _user)])).Remaining);
        }

        await CatchUpAsync();
        var refused = await throttle.AcquireAsync([("user", _user)]);
        Assert.Equal((false, TimeSpan.FromSeconds(6)), (refused.IsAllowed, refused.RetryAfter));
        Assert.Equal(before, Messages);

        // Everybody else sees what was taken.
        Assert.Equal(0, (await Cluster.Throttle.PeekAsync(new([("user", _user)], 0))).Remaining);
    }

    [Fact]
    public async Task Acquire_InAnotherSilo_SendsAMessageEachTime()
    {
        await PlaceAsync(Memory, Cluster.Silos[1]);
        var elsewhere = Cluster.ThrottleOf(Cluster.Silos[0]);
        await elsewhere.AcquireAsync([("user", _user)]);
        var before = Messages;

        await elsewhere.AcquireAsync([("user", _user)]);
        await elsewhere.AcquireAsync([("user", _user)]);

        Assert.Equal(before + 2, Messages);
    }

    [Fact]
    public async Task Acquire_PersistedBucket_SendsAMessageOnlyWhenStorageMustBeWritten()
    {
        var rule = LimitBy.TokenBucket("fast", 100, "100/m", "user") with { Durability = Durability.Persisted };
        var throttle = await PlaceAsync(rule, Cluster.Silos[1]);
        var sent = new List<int>();

        // Each write covers the permit that needs it and a tenth of the limit ahead.
        for (var left = 99; left >= 78; left--)
        {
            await CatchUpAsync();
            var before = Messages;
            Assert.Equal(left, (await throttle.AcquireAsync([("user", _user)])).Remaining);
            if (Messages > before)
            {
                sent.Add(left);
            }
        }

        Assert.Equal([99, 88], sent);
    }

    [Fact]
    public async Task Acquire_SomebodyWaits_DoesNotOvertake()
    {
        var throttle = await PlaceAsync(LimitBy.Concurrency("fast", 1, "1h", "user"), Cluster.Silos[1]);
        var held = await throttle.AcquireAsync([("user", _user)]);
        var waiting = Cluster.Throttle.AcquireAsync(new([("user", _user)], 1, TimeSpan.FromMinutes(1))).AsTask();
        await Cluster.SettleAsync();

        Assert.False((await throttle.AcquireAsync([("user", _user)])).IsAllowed);
        Assert.True(await throttle.EndLeaseAsync(held.Lease!));
        Assert.True((await waiting).IsAllowed);
        Assert.False((await throttle.AcquireAsync([("user", _user)])).IsAllowed);
    }

    [Fact]
    public async Task Acquire_RulesChanged_LivesByThemAtOnce()
    {
        var silo = Cluster.Silos[1];
        var throttle = await PlaceAsync(Memory, silo);
        await throttle.AcquireAsync([("user", _user)]);
        await throttle.AcquireAsync([("user", _user)]);

        await Cluster.Rules.ReplaceAsync([LimitBy.TokenBucket("fast", 100, "100/m", "user") with { Durability = Durability.Memory }]);
        await Cluster.EveryoneHasAsync(Cluster.Rules.Current.Version);

        Assert.Equal((100L, 7L), await LimitAndRemainingAsync());
        Assert.Equal((100L, 6L), await LimitAndRemainingAsync());

        async Task<(long, long)> LimitAndRemainingAsync()
        {
            var decision = await throttle.AcquireAsync([("user", _user)]);
            return (decision.Limit, decision.Remaining);
        }
    }

    [Fact]
    public async Task Acquire_AfterTheBucketMoved_IsAskedWhereItIs()
    {
        var (from, to) = (Cluster.Silos[1], Cluster.Silos[2]);
        var throttle = await PlaceAsync(Memory, from);
        await throttle.AcquireAsync([("user", _user)], 3);
        await throttle.AcquireAsync([("user", _user)], 3);

        await Cluster.MoveShardAsync(to, "fast", _user);

        Assert.False(AskDirectly(from));
        Assert.Equal(3, (await throttle.AcquireAsync([("user", _user)])).Remaining);
        await CatchUpAsync();
        Assert.True(AskDirectly(to));
        Assert.Equal(1, (await throttle.AcquireAsync([("user", _user)])).Remaining);
    }

    [Fact]
    public async Task Ask_LimitComesWithTheCall_IsAnsweredInTheOwnersSiloOnly()
    {
        await Cluster.UseAsync();
        var call = new InlineCall("stock", "1", new TokenBucketSpec(10, new(10, Ticks.PerSecond)));
        var limits = Cluster.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<IInlineLimits>()).ToArray();
        Assert.All(limits, each => Assert.False(each.TryAsk(call, out _)));
        Assert.Equal(9, (await limits[0].AskAsync(call)).Value.Remaining);

        var owner = Assert.Single(limits, each => each.TryAsk(call, out _));
        await Cluster.CatchUpAsync(Cluster.Client.GetGrain<ITokenBucketGrain>(BucketGrainKey.OfInline(call.Space, call.Key)));

        // By other numbers, and for anything but taking, the grain is asked.
        Assert.False(owner.TryAsk(call with { Limit = new TokenBucketSpec(20, new(10, Ticks.PerSecond)) }, out _));
        Assert.False(owner.TryAsk(call with { Action = InlineAction.Drain }, out _));
        Assert.True(owner.TryAsk(call with { Limit = new TokenBucketSpec(10, new(10, Ticks.PerSecond)) }, out var taken));
        Assert.Equal(7, taken.Remaining);
    }

    [Fact]
    public async Task Acquire_SiloIsLost_IsNotAskedDirectlyAnyMore()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 2, Rules = [Memory] });
        var victim = cluster.Silos[1];
        await cluster.PlaceAsync(victim, "fast", "1");
        await cluster.ThrottleOf(victim).AcquireAsync([("user", "1")]);
        var owned = victim.ServiceProvider.GetRequiredService<IOwnedBuckets>();
        var call = new BucketCall(ThrottleCluster.RulesOf(victim).Current, 0, "1", 1);
        Assert.True(owned.TryAcquire(call, out _));

        await cluster.KillAsync(victim);

        Assert.False(owned.TryAcquire(call, out _));
    }

    private async Task<IThrottle> PlaceAsync(Rule rule, InProcessSiloHandle silo)
    {
        await Cluster.UseAsync(rule);
        await Cluster.PlaceAsync(silo, rule.Id, _user);
        return Cluster.ThrottleOf(silo);
    }

    /// <summary>A direct call can make the grain renew the loan in the background. Meanwhile, the next call would need a message.</summary>
    private async Task CatchUpAsync() => await Cluster.CatchUpAsync(Cluster.Bucket("fast", _user));

    private bool AskDirectly(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<IOwnedBuckets>()
        .TryAcquire(new(ThrottleCluster.RulesOf(silo).Current, 0, _user, 1), out _);
}
