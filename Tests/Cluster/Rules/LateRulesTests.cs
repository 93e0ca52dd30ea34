using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>A silo that hears of new rules later than the callers of its buckets.</summary>
public sealed class LateRulesTests : IAsyncLifetime
{
    private readonly RulesGate _gate = new();
    private readonly SkippingClock _clock = new();
    private ThrottleCluster? _cluster;

    private ThrottleCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster has not started.");

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Services = services => services
            .AddSingleton<IOutgoingGrainCallFilter>(_gate)
            .AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, _clock)
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<RuleRollout>(provider, _clock))
            .PostConfigure<ClusterRulesOptions>(o => o.PollInterval = ClusterRulesOptions.MinPollInterval),
    });

    public async Task DisposeAsync()
    {
        _gate.Open();
        await Cluster.DisposeAsync();
    }

    /// <summary>The rule allows where no bucket answers, so a call that is not asked again is allowed.</summary>
    [Theory]
    [InlineData(1, nameof(IBucketGrain.AcquireAsync))]
    [InlineData(2, nameof(IBucketGrain.AcquireEachAsync))]
    [InlineData(4, nameof(IBucketGrain.AcquireEachAsync))]
    public async Task Acquire_SpentBucketWhoseSiloHasOlderRules_IsRefusedOnceItHasTheNewOnes(int calls, string method)
    {
        await Cluster.UseAsync(LimitBy.TokenBucket("a", 20, "1/h", "user"));
        await Cluster.Throttle.AcquireAsync([("user", "1")], 20);
        _gate.Close();
        await _clock.SkipUntilAsync(Cluster.Rules.ReplaceAsync([LimitBy.SlidingLog("a", 20, "1h", "user")]).AsTask());

        var before = Cluster.Calls.SentOf(method);
        var asked = Cluster.Throttle.ReserveEachAsync([.. Enumerable.Repeat(new ThrottleRequest([("user", "1")]), calls)]).AsTask();
        var askingAgain = Eventually.IsTrueAsync(() => asked.IsCompleted || Cluster.Calls.SentOf(method) > before + 1, "the bucket is asked again");
        await _clock.SkipUntilAsync(askingAgain);
        _gate.Open();

        Assert.All(await asked, decision => Assert.Equal((false, null), (decision.IsAllowed, decision.Error)));
    }
}
