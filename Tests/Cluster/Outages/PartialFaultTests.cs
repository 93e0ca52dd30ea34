using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Configuration;
using Orleans.Storage;
using Orleans.TestingHost;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Outages;
using Throttle.Tests.Cluster.Guest;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Outages;

/// <summary>An application's silos, of which one has a fault that Orleans does not act on. The tests run the rounds of the watch.</summary>
[Trait("Category", "Exhaustive")]
public sealed class PartialFaultTests : IAsyncLifetime
{
    private const int EnoughRounds = 15;
    private const int Users = 30;

    private readonly ConcurrentDictionary<(SiloAddress, SiloAddress), bool> _brokenLinks = [];
    private readonly ConcurrentDictionary<SiloAddress, bool> _withoutStore = [];

    private readonly ApplicationCluster _app = new(
        LimitBy.SlidingLog("login", 5, "1m", "user") with { OnError = OnError.Deny },
        LimitBy.Credits("paid", 100, 100, "account"),
        LimitBy.Queue("mail", 10, "1/s", "box") with { Durability = Durability.Memory, Deliver = new() { Paused = true } });

    public async Task InitializeAsync()
    {
        for (var i = 0; i < 3; i++)
        {
            await _app.StartAsync(Configure);
        }
    }

    public async Task DisposeAsync() => await _app.DisposeAsync();

    [Fact]
    public async Task Link_BreaksAndHeals_OneEndIsUnhealthyMeanwhile()
    {
        var (one, other, witness) = (_app.Silos[0], _app.Silos[1], _app.Silos[2]);
        BreakLink(one, other);

        await RunRoundsAsync(4);
        Assert.Empty(await FindUnhealthyAsync());
        await RunRoundsAsync(4);

        Assert.Contains(Assert.Single(await FindUnhealthyAsync()), (InProcessSiloHandle[])[one, other]);
        var nodes = await witness.ServiceProvider.GetRequiredService<INodes>().GetAsync();
        var links = nodes.SelectMany(node => node.Details!.Unreachable.Select(end => (node.Name, end))).ToHashSet();
        Assert.Equal([(NameOf(one), NameOf(other)), (NameOf(other), NameOf(one))], links);

        // The other end keeps its place for as long as the supervisor takes.
        await RunRoundsAsync(EnoughRounds);
        Assert.Single(await FindUnhealthyAsync());

        _brokenLinks.Clear();
        await RunRoundsAsync(2);
        Assert.Empty(await FindUnhealthyAsync());
    }

    [Fact]
    public async Task Link_IsBrokenWhileOneEndStops_NothingIsLost()
    {
        var (leaving, other, witness) = (_app.Silos[0], _app.Silos[1], _app.Silos[2]);
        var throttle = witness.ServiceProvider.GetRequiredService<IThrottle>();
        var queues = witness.ServiceProvider.GetRequiredService<IWorkQueues>();
        for (var user = 0; user < Users; user++)
        {
            await throttle.AcquireAsync(new([("user", $"{user}")], 3));
            await queues.EnqueueAsync("mail", $"{user}", new Work("hello", new byte[1]));
        }

        BreakLink(leaving, other);
        await RunRoundsAsync(4);
        await _app.StopAsync(leaving);

        for (var user = 0; user < Users; user++)
        {
            Assert.Equal(2, (await throttle.PeekAsync(new([("user", $"{user}")], 0))).Remaining);
            Assert.Equal(1, (await queues.InspectAsync("mail", $"{user}")).Length);
        }

        Assert.All(_app.Silos, silo => Assert.Equal(0, silo.ServiceProvider.GetRequiredService<ClusterLosses>().LatestLoss));
    }

    [Fact]
    public async Task Link_KeepsAStartingSiloFromTheRules_ItsStartFailsAndNothingIsLost()
    {
        var other = _app.Silos[0];
        var throttle = other.ServiceProvider.GetRequiredService<IThrottle>();
        for (var user = 0; user < Users; user++)
        {
            await throttle.AcquireAsync(new([("user", $"{user}")], 3));
        }

        var asked = new TaskCompletionSource<IServiceProvider>(TaskCreationOptions.RunContinuationsAsynchronously);
        var starting = _app.StartAsync(silo =>
        {
            Configure(silo);
            silo.Services.AddSingleton<IOutgoingGrainCallFilter>(services => new CallFilter(call => LoseRules(services, call)));
        });
        var newcomer = await asked.Task;
        var address = newcomer.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        _brokenLinks[(address, other.SiloAddress)] = true;
        var watch = newcomer.GetRequiredService<FaultWatch>();
        for (var round = 0; round < EnoughRounds && watch.Fault is null; round++)
        {
            await RunRoundAsync([other.ServiceProvider, _app.Silos[1].ServiceProvider, _app.Silos[2].ServiceProvider, newcomer]);
        }

        Assert.Contains(SiloFault.OfLinks.Sentence, $"{await Assert.ThrowsAnyAsync<Exception>(() => starting)}");
        for (var user = 0; user < Users; user++)
        {
            Assert.Equal(2, (await throttle.PeekAsync(new([("user", $"{user}")], 0))).Remaining);
        }

        Assert.Equal(0, other.ServiceProvider.GetRequiredService<ClusterLosses>().LatestLoss);

        Task LoseRules(IServiceProvider services, IOutgoingGrainCallContext call)
        {
            if (call.InterfaceMethod.DeclaringType != typeof(IRuleGrain))
            {
                return call.Invoke();
            }

            asked.TrySetResult(services);
            throw new TimeoutException("The link is broken.");
        }
    }

    [Fact]
    public async Task Silo_IsSilentForAll_NoOtherOneIsUnhealthy()
    {
        BreakLink(_app.Silos[0], _app.Silos[1]);
        BreakLink(_app.Silos[0], _app.Silos[2]);

        await RunRoundsAsync(EnoughRounds);

        Assert.Empty(await FindUnhealthyAsync());
        _brokenLinks.Clear();
        await RunRoundsAsync(2);
    }

    [Fact]
    public async Task Store_FailsForOneSilo_ThatOneIsUnhealthyUntilItWorks()
    {
        _withoutStore[_app.Silos[1].SiloAddress] = true;
        Assert.Empty(await FindUnhealthyAsync());

        await RunRoundsAsync(5);
        Assert.Empty(await FindUnhealthyAsync());
        await RunRoundsAsync(1);
        Assert.Equal([_app.Silos[1]], await FindUnhealthyAsync());

        _withoutStore.Clear();
        await RunRoundsAsync(1);
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(_app.Silos[1])).Status);
    }

    [Fact]
    public async Task Store_FailsForAllAndComesBackLateForOne_NoSiloIsUnhealthy()
    {
        _app.Silos.ToList().ForEach(silo => _withoutStore[silo.SiloAddress] = true);
        Assert.Equal(HealthStatus.Degraded, (await CheckAsync(_app.Silos[0])).Status);
        await RunRoundsAsync(EnoughRounds);
        Assert.Empty(await FindUnhealthyAsync());

        _withoutStore.TryRemove(_app.Silos[1].SiloAddress, out _);
        _withoutStore.TryRemove(_app.Silos[2].SiloAddress, out _);
        await RunRoundsAsync(9);

        Assert.Empty(await FindUnhealthyAsync());
        _withoutStore.Clear();
    }

    [Fact]
    public async Task Writes_FailWhileReadsWork_TheOwnerIsDegradedUntilOneSucceeds()
    {
        var throttle = _app.Silos[0].ServiceProvider.GetRequiredService<IThrottle>();
        _app.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.FailsBefore : StorageFault.None);
        Assert.NotNull((await throttle.AcquireAsync([("account", "acme")])).Error);

        var reports = await Task.WhenAll(_app.Silos.Select(CheckAsync));
        Assert.Contains(
            reports, report => report is { Status: HealthStatus.Degraded, Description: "Writes to the storage fail; see the log." });

        _app.Storage.Break(null);
        Assert.Null((await throttle.AcquireAsync([("account", "acme")])).Error);
        var owner = _app.Silos[Array.FindIndex(reports, report => report.Status == HealthStatus.Degraded)];
        await Eventually.IsTrueAsync(async () => (await CheckAsync(owner)).Status == HealthStatus.Healthy, "the warning ends");
    }

    private static string NameOf(InProcessSiloHandle silo) => silo.SiloAddress.ToParsableString();

    private static async Task<HealthReportEntry> CheckAsync(InProcessSiloHandle silo)
    {
        var report = await silo.ServiceProvider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return report.Entries["throttle"];
    }

    private static async Task RunRoundAsync(IEnumerable<IServiceProvider> silos)
    {
        foreach (var services in silos)
        {
            await services.GetRequiredService<FaultWatch>().LookAsync();
            await services.GetRequiredService<PeerLinks>().Asking;
        }
    }

    private async Task<InProcessSiloHandle[]> FindUnhealthyAsync()
    {
        var reports = await Task.WhenAll(_app.Silos.Select(CheckAsync));
        return [.. _app.Silos.Where((_, i) => reports[i].Status == HealthStatus.Unhealthy)];
    }

    private void BreakLink(InProcessSiloHandle one, InProcessSiloHandle other)
    {
        _brokenLinks[(one.SiloAddress, other.SiloAddress)] = true;
        _brokenLinks[(other.SiloAddress, one.SiloAddress)] = true;
    }

    private async Task RunRoundsAsync(int count)
    {
        for (var round = 0; round < count; round++)
        {
            await RunRoundAsync(_app.Silos.Select(silo => silo.ServiceProvider));
        }
    }

    private void Configure(ISiloBuilder silo)
    {
        _app.AddThrottle(silo);
        silo.Services.AddHealthChecks().AddThrottle();
        silo.Services.PostConfigure<ClusterMembershipOptions>(options => options.ProbeTimeout = TimeSpan.FromDays(1));
        silo.Services.AddKeyedSingleton<IGrainStorage>(ThrottleProviders.Storage, (services, _) =>
            new CuttableStorage(_app.Storage, () => _withoutStore.ContainsKey(AddressOf(services))));
        silo.Services.AddSingleton<IOutgoingGrainCallFilter>(services => new CallFilter(call => SendAsync(AddressOf(services), call)));

        static SiloAddress AddressOf(IServiceProvider services) => services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
    }

    private Task SendAsync(SiloAddress from, IOutgoingGrainCallContext call)
    {
        var isLost = call.InterfaceMethod.DeclaringType == typeof(ISiloAgent)
            && SystemTargetGrainId.TryParse(call.TargetId, out var agent)
            && _brokenLinks.ContainsKey((from, agent.GetSiloAddress()));
        return isLost ? throw new TimeoutException("The link is broken.") : call.Invoke();
    }

    private sealed class CuttableStorage(IGrainStorage inner, Func<bool> isCut) : IGrainStorage
    {
        private IGrainStorage Store => isCut() ? throw new IOException("The store cannot be reached.") : inner;

        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Store.ReadStateAsync(stateName, grainId, grainState);

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Store.WriteStateAsync(stateName, grainId, grainState);

        public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
            Store.ClearStateAsync(stateName, grainId, grainState);
    }
}
