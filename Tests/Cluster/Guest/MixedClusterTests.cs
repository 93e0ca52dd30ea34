using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains.Interfaces;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Clusters in which some silos lack Throttle, or configure it differently.</summary>
[Trait("Category", "Exhaustive")]
public sealed class MixedClusterTests : IAsyncLifetime
{
    private const int Capacity = 100;
    private const int Keys = 20;
    private readonly ApplicationCluster _app = new(
        LimitBy.TokenBucket("api", Capacity, "100/m", "user") with { Durability = Durability.Memory, OnError = OnError.Deny },
        LimitBy.Queue("mail", 10, "1/m", "user"));

    private int _rounds;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Application_AddsThrottleSiloBySiloAndRollsBack_NoCallFailsAndNoCountIsLost()
    {
        InProcessSiloHandle[] old = [await _app.StartAsync(), await _app.StartAsync(), await _app.StartAsync()];
        await _app.StopAsync(old[0]);
        var first = await _app.StartAsync(_app.AddThrottle);
        await CheckAsync();

        foreach (var silo in old[1..])
        {
            await UnderLoadAsync(first, _app.StopAsync(silo));
            await UnderLoadAsync(first, _app.StartAsync(_app.AddThrottle));
        }

        foreach (var silo in _app.Silos.Where(silo => silo != first))
        {
            await UnderLoadAsync(first, _app.StartAsync());
            await UnderLoadAsync(first, _app.StopAsync(silo));
        }

        Assert.Equal(first.SiloAddress.ToParsableString(), Assert.Single(await first.ServiceProvider.GetRequiredService<INodes>().GetAsync()).Name);
    }

    /// <summary>Orleans forwards a late call only from the state Invalid. In any other state, the call would wait until its time-out.</summary>
    [Fact]
    public async Task Bucket_StartsOnTheWrongHost_EndsInTheStateThatForwardsLateCalls()
    {
        var activations = new ActivationWatcher();
        await _app.StartAsync();
        await _app.StartAsync(AddWatchedThrottle);
        await _app.StartAsync(AddWatchedThrottle);

        await CheckAsync();

        var ended = activations.All.Where(grain => grain.GrainInstance is ITokenBucketGrain && !Has(grain, "Valid")).ToList();
        Assert.NotEmpty(ended);
        await Eventually.IsTrueAsync(() => ended.TrueForAll(grain => Has(grain, "Invalid")), "the activations have ended");

        void AddWatchedThrottle(ISiloBuilder silo) =>
            _app.AddThrottle(silo.ConfigureServices(services => services.AddSingleton<IConfigureGrainContextProvider>(activations)));

        static bool Has(IGrainContext grain, string state) => grain.ToString()!.Contains($"State={state}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task SiloWithOnlyTheClient_ForNewKeys_NeedsNoDirectoryAndNoSecondHop()
    {
        var activations = new ActivationWatcher();
        var lookups = 0;
        await _app.StartAsync(AddWatchedThrottle);
        await _app.StartAsync(AddWatchedThrottle);
        await _app.StartAsync(silo => silo.AddOutgoingGrainCallFilter(CountAsync).Services.AddThrottleClient());

        await CheckAsync();

        var buckets = activations.All.Where(grain => grain.GrainInstance is ITokenBucketGrain).Select(grain => grain.GrainId).ToList();
        Assert.Equal(4 * Keys, buckets.Count);
        Assert.Equal(0, lookups);

        void AddWatchedThrottle(ISiloBuilder silo) =>
            _app.AddThrottle(silo.ConfigureServices(services => services.AddSingleton<IConfigureGrainContextProvider>(activations)));

        Task CountAsync(IOutgoingGrainCallContext call)
        {
            if (call.MethodName == "LookupAsync" && $"{call.Request.GetArgument(0)}".Contains("token-bucket", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref lookups);
            }

            return call.Invoke();
        }
    }

    [Fact]
    public async Task Silo_IsKilled_CountsAsALossOnlyIfItHadThrottle()
    {
        var (plain, host, other) = (await _app.StartAsync(), await _app.StartAsync(_app.AddThrottle), await _app.StartAsync(_app.AddThrottle));
        await CheckAsync();

        await _app.StopAsync(plain, isKilled: true);
        await CheckAsync();

        await _app.StopAsync(other, isKilled: true);
        var decision = await host.ServiceProvider.GetRequiredService<IThrottle>().AcquireAsync(new ThrottleRequest([("user", "late")]) { Rule = "api" });
        Assert.Equal((false, null), (decision.IsAllowed, decision.Error));
    }

    [Fact]
    public async Task OnlyHost_RestartsBesideAnOlderSilo_StopsInOrderAndResumesItsQueue()
    {
        var plain = await _app.StartAsync();
        var earlyReference = GrainsOf(plain).GetBucketGrain(_app.Rules[0].Limit, "api", "ada");
        var stop = new StopWatcher();
        var host = await _app.StartAsync(silo => _app.AddThrottle(silo.ConfigureServices(services => services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(stop))));
        Assert.True((await earlyReference.AcquireAsync(Capacity)).IsAllowed);
        await GrainsOf(host).GetLeakyBucket("mail", "ada").EnqueueAsync("a", "");
        await GrainsOf(host).GetLeakyBucket("mail", "ada").EnqueueAsync("b", "");

        await _app.StopAsync(host);
        _app.Time.Advance(TimeSpan.FromSeconds(30));
        host = await _app.StartAsync(_app.AddThrottle);

        Assert.False(stop.WasCutShort);
        Assert.Equal(Capacity / 2, (await GrainsOf(host).GetTokenBucket("api", "ada").AcquireAsync(0)).Remaining);
        await Eventually.IsTrueAsync(
            () =>
            {
                _app.Time.Advance(TimeSpan.FromSeconds(1));
                return _app.Worker.Of("ada").Any(item => item.StartsWith('b'));
            },
            "the stored work is delivered without a call");
    }

    [Fact]
    public async Task Silo_JoinsHostsWithAnotherDefaultDirectory_IsRefusedUntilItHasTheirs()
    {
        var old = await _app.StartAsync(silo => _app.AddThrottle(silo.UseThrottleServerDefaults()));
        await CheckAsync();
        await _app.StartAsync(silo =>
        {
            _app.AddThrottle(silo);
            silo.UseThrottleServerDefaults();
        });
        await CheckAsync();
        await _app.StopAsync(_app.Silos.Single(silo => silo != old));
        await CheckAsync();

        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => _app.StartAsync(_app.AddThrottle));

        Assert.Contains("is shared on the silo", refusal.ToString(), StringComparison.Ordinal);
    }

    private async Task UnderLoadAsync(InProcessSiloHandle caller, Task change)
    {
        var (throttle, calls) = (caller.ServiceProvider.GetRequiredService<IThrottle>(), 0);
        await Eventually.IsTrueAsync(
            async () =>
            {
                var decision = await throttle.AcquireAsync(new ThrottleRequest([("user", $"load-{_rounds}-{calls++}")]) { Rule = "api" });
                Assert.Equal((true, null), (decision.IsAllowed, decision.Error));
                return change.IsCompleted;
            },
            "the silo has started or stopped");
        await change;
        await CheckAsync();
    }

    /// <summary>Through every silo, used buckets go on counting, new ones are full, and the application's grains answer.</summary>
    private async Task CheckAsync()
    {
        foreach (var grains in _app.Silos.Select(GrainsOf))
        {
            _rounds++;
            for (var key = 0; key < Keys; key++)
            {
                Assert.Equal(Capacity - _rounds, (await grains.GetTokenBucket("api", $"used-{key}").AcquireAsync()).Remaining);
                Assert.Equal(Capacity - 1, (await grains.GetTokenBucket("api", $"new-{_rounds}-{key}").AcquireAsync()).Remaining);
                Assert.Equal(0, await grains.GetGrain<IShopGrain>((_rounds * Keys) + key).CountAsync());
            }
        }
    }

    private sealed class ActivationWatcher : IConfigureGrainContextProvider, IConfigureGrainContext
    {
        public ConcurrentQueue<IGrainContext> All { get; } = new();

        public void Configure(IGrainContext context) => All.Enqueue(context);

        public bool TryGetConfigurator(GrainType grainType, GrainProperties properties, out IConfigureGrainContext configurator)
        {
            configurator = this;
            return true;
        }
    }

    private sealed class StopWatcher : ILifecycleParticipant<ISiloLifecycle>
    {
        public bool? WasCutShort { get; private set; }

        public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<StopWatcher>(
            ServiceLifecycleStage.First, _ => Task.CompletedTask, token => Task.FromResult(WasCutShort = token.IsCancellationRequested));
    }
}
