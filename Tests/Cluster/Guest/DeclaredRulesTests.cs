using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core.Rules;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>The rules that an application's silos declare follow its deployments.</summary>
public sealed class DeclaredRulesTests : IAsyncLifetime
{
    private static readonly Rule Daily = LimitBy.SlidingLog("daily", 3, "1d", "user");
    private static readonly Rule Paid = LimitBy.Credits("paid", 9, 9, "user");
    private static readonly Rule Mail = LimitBy.Queue("mail", 9, "1/m", "user");
    private static readonly Rule[] First = [Api(5), Daily];
    private static readonly Rule[] Second = [Api(2), Paid, Mail];

    private readonly ApplicationCluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task Rollout_WithARestartOfTheOldRelease_KeepsTheNewRules()
    {
        var old = await StartAsync(First);
        var next = await StartAsync(Second);
        Assert.Equal([.. Second, Daily], RulesOf(next));

        await _cluster.StopAsync(old);
        await ExpectAsync(Second);
        var restarted = await StartAsync(First);

        Assert.Equal([.. Second, Daily], RulesOf(restarted));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Canary_ThatStopsOrCrashes_LeavesTheOldLimits(bool isKilled)
    {
        await StartAsync(First);
        var canary = await StartAsync(Second);

        await _cluster.StopAsync(canary, isKilled);

        await ExpectAsync(First);
    }

    [Fact]
    public async Task RollbackAndSecondRollout_LoseNoCountBalanceOrWork()
    {
        var old = await StartAsync(First);
        var grains = ApplicationCluster.GrainsOf(old);
        await grains.GetTokenBucket("api", "ann").DecideAsync(3);
        var canary = await StartAsync(Second);
        await grains.GetTokenBucket("paid", "ann").DecideAsync(4);
        await grains.GetLeakyBucket("mail", "ann").EnqueueAsync("1", "");
        await grains.GetLeakyBucket("mail", "ann").EnqueueAsync("2", "");
        await _cluster.Worker.GotAsync("ann", 1);

        await _cluster.StopAsync(canary);
        await ExpectAsync(First);
        Assert.Equal(2, (await grains.GetTokenBucket("api", "ann").GetStateAsync()).Remaining);
        _cluster.Time.Advance(TimeSpan.FromMinutes(2));
        await StartAsync(Second);

        Assert.Equal(5, (await grains.GetTokenBucket("paid", "ann").GetStateAsync()).Remaining);
        await Eventually.IsTrueAsync(() => _cluster.Worker.Of("ann").Contains("2"), "the waiting item is delivered");
    }

    [Fact]
    public async Task Edit_OfRulesInCode_OutlastsARestart_ButNoDeployment()
    {
        var first = await StartAsync(First);
        await ThrottleCluster.RulesOf(first).ReplaceAsync([Api(9)]);

        // Only the deleted rule comes back.
        var second = await StartAsync(First);
        Assert.Equal([Api(9), Daily], RulesOf(second));
        Assert.Contains(_cluster.Warnings, line => line.Contains("differ from the declared ones", StringComparison.Ordinal));
        var next = await StartAsync(Second);

        Assert.Equal([.. Second, Daily], RulesOf(next));
    }

    [Fact]
    public async Task Silos_OfOneRelease_MakeNoFurtherVersion()
    {
        var first = await StartAsync(First);
        await _cluster.StopAsync(await StartAsync(First));
        await StartAsync(First);

        Assert.Equal(1, ThrottleCluster.RulesOf(first).Current.Version);
    }

    [Fact]
    public async Task Declaration_InAClusterWithFirstRules_ReplacesThem_AndStaysWhenNobodyDeclares()
    {
        _cluster.Rules = First;
        var plain = await _cluster.StartAsync(_cluster.AddThrottle);
        await _cluster.StopAsync(await StartAsync(Second));

        Assert.Equal(Second, RulesOf(plain));
    }

    [Fact]
    public async Task Declaration_BesideASiloOfTheLastRelease_RemovesNoRuleUntilThatHasLeft()
    {
        _cluster.Rules = First;
        var old = await _cluster.StartAsync(silo =>
        {
            silo.Services.AddSingleton(new SiloFormat(ClusterFormat.Oldest));
            _cluster.AddThrottle(silo);
        });
        var next = await StartAsync(Second);
        Assert.Equal([.. Second, Daily], RulesOf(next));

        // Such a silo replaces all rules at its start.
        await ThrottleCluster.RulesOf(old).ReplaceAsync(First);
        await ExpectAsync([.. First, Paid, Mail]);
        await _cluster.StopAsync(old);

        await ExpectAsync(Second);
    }

    [Fact]
    public void Declaration_WithoutRules_IsRefused() =>
        Assert.Throws<ArgumentException>("rules", () => new ServiceCollection().AddThrottleSiloRules());

    private static Rule Api(int limit) => LimitBy.SlidingLog("api", limit, "1h", "user");

    private static Rule[] RulesOf(InProcessSiloHandle silo) => [.. ThrottleCluster.RulesOf(silo).Current.Rules];

    private Task<InProcessSiloHandle> StartAsync(Rule[] rules) => _cluster.StartAsync(silo =>
    {
        _cluster.AddThrottle(silo);
        silo.Services.AddThrottleSiloRules(rules);
    });

    private Task ExpectAsync(Rule[] rules) =>
        Eventually.IsTrueAsync(() => _cluster.Silos.All(silo => RulesOf(silo).SequenceEqual(rules)), "the rules follow the deployment");
}
