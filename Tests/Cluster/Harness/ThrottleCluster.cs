using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Storage;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Grains.Rules;
using Throttle.Grains.Shards;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>
/// A cluster of real silos in one process, with the grain directory of production, on a clock that stands still until a test
/// moves it, and with an external client.
/// </summary>
public sealed class ThrottleCluster : IAsyncDisposable
{
    // Longer than any bucket of the tests needs to be new.
    private static readonly TimeSpan LongEnough = TimeSpan.FromDays(100);

    private static readonly Type Activations = Type.GetType("Orleans.Runtime.ActivationDirectory, Orleans.Runtime", throwOnError: true)!;

    private readonly ConcurrentDictionary<IServiceProvider, CountedThrottle> _throttles = [];
    private readonly GatewayWatch _gateways;
    private HashSet<GrainType>? _bucketTypes;

    private ThrottleCluster(InProcessTestCluster host, ClusterSetup setup, VirtualTimeProvider time, CallWatch calls, GatewayWatch gateways) =>
        (Host, Setup, Time, Calls, _gateways) = (host, setup, time, calls, gateways);

    public InProcessTestCluster Host { get; }

    public ClusterSetup Setup { get; }

    public VirtualTimeProvider Time { get; }

    public CallWatch Calls { get; }

    /// <summary>Is raised when a silo has set or disposed a timer.</summary>
    public required ChangeSignal Timers { get; init; }

    public TestStorage Storage => Setup.Storage;

    /// <summary>The external client.</summary>
    public IClusterClient Client => Host.Client;

    /// <summary>The throttle of the external client.</summary>
    public IThrottle Throttle => ThrottleOf(Client.ServiceProvider);

    /// <summary>The queues of work, as the external client knows them.</summary>
    public IWorkQueues Queues => Client.ServiceProvider.GetRequiredService<IWorkQueues>();

    /// <summary>The rules as the external client knows and edits them.</summary>
    public IRules Rules => Client.ServiceProvider.GetRequiredService<IRules>();

    public IReadOnlyList<InProcessSiloHandle> Silos => Host.Silos;

    public static async Task<ThrottleCluster> StartAsync(ClusterSetup? setup = null)
    {
        setup ??= new();
        var time = new VirtualTimeProvider(setup.Start);
        var calls = new CallWatch();
        var timers = new ChangeSignal();
        var gateways = new GatewayWatch();
        var builder = new InProcessTestClusterBuilder(setup.Silos);
        builder.Options.ClusterId = setup.Storage.ClusterId;
        builder.Options.ConfigureFileLogging = false;
        builder.Options.UseDistributedGrainDirectory = true;
        builder.ConfigureSilo((options, silo) =>
            ConfigureSilo(silo, setup, new TestClock(time, setup.ClockOffset(options.SiloName)) { Changed = timers }, calls));
        builder.ConfigureClient(client =>
        {
            UseClock(client.Services, new(time));
            setup.ClientTimeouts?.AddTo(client.Services);
            client.AddOutgoingGrainCallFilter(calls);
            gateways.AddTo(client);
            client.Services.AddThrottleClient();
        });

        var host = ClusterPorts.Build(builder);
        await EndsAsync(host.DeployAsync(), "the cluster to start");
        return new(host, setup, time, calls, gateways) { Timers = timers };
    }

    /// <summary>The throttle inside a silo.</summary>
    public IThrottle ThrottleOf(InProcessSiloHandle silo) => ThrottleOf(silo.ServiceProvider);

    /// <summary>The rules as a silo knows them.</summary>
    public static IRules RulesOf(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<IRules>();

    /// <summary>A silo's clock.</summary>
    public static TestClock ClockOf(InProcessSiloHandle silo) => ClockOf(silo.ServiceProvider);

    /// <summary>The throttles of the external client and of every silo.</summary>
    public IReadOnlyList<IThrottle> Everywhere() => [Throttle, .. Silos.Select(ThrottleOf)];

    /// <summary>Puts rules in force with nothing used, whatever was before.</summary>
    public async Task UseAsync(params Rule[] rules)
    {
        await AdvanceAsync(LongEnough);
        await EndBucketsAsync();
        await ResetBalancesAsync();
        await DropRowsAsync();
        await Rules.ReplaceAsync(rules);
        await EveryoneHasAsync(Rules.Current.Version);

        // The client may not have heard of an override that a silo has just set.
        await ((ClusterRules)Rules).EnsureOverridesAsync(long.MaxValue);
        foreach (var old in Rules.Overrides.All())
        {
            await Rules.RemoveOverrideAsync(old.Rule, old.Key);
        }

        await EveryoneHasOverridesAsync(Rules);
    }

    /// <summary>Ends every bucket's activation, as if it were collected.</summary>
    public async Task EndBucketsAsync()
    {
        _bucketTypes ??= [.. Wire.WireTypes.Grains.Select(Types.GetGrainType).Where(t => $"{t}" is not "throttle-rules")];
        var active = Silos.SelectMany(ActivationsOf).Select(activation => activation.Key).Where(grain => _bucketTypes.Contains(grain.Type));
        await EndsAsync(Task.WhenAll(active.Select(Host.DeactivateAsync)), "the grains of the buckets to end");
    }

    /// <summary>Ends the activation of the rules. Orleans waits for the open calls of their watchers, so their time is skipped.</summary>
    public Task EndRuleGrainAsync()
    {
        var ending = Host.DeactivateAsync(Client.GetRuleGrain());
        Setup.SiloTimeouts.Skip(RuleGrain.Slice);
        return EndsAsync(ending, "the grain of the rules to end");
    }

    /// <summary>Returns once every silo works with these rules.</summary>
    public Task EveryoneHasAsync(long version) =>
        Eventually.IsTrueAsync(() => Silos.All(s => RulesOf(s).Current.Version >= version), $"every silo has version {version} of the rules");

    /// <summary>Returns once the external client and every silo have the overrides that one of them has.</summary>
    public Task EveryoneHasOverridesAsync(IRules rules)
    {
        var expected = rules.Overrides.All().ToHashSet();
        return Eventually.IsTrueAsync(
            () => Silos.Select(RulesOf).Append(Rules).All(others => expected.SetEquals(others.Overrides.All())), $"everybody has these {expected.Count} overrides");
    }

    /// <summary>Kills a silo, and returns once the external client has lost its gateway. The other silos may not have noticed yet.</summary>
    public async Task CrashAsync(InProcessSiloHandle victim)
    {
        await Host.KillSiloAsync(victim);
        await Eventually.IsTrueAsync(() => !_gateways.IsConnectedTo(victim.GatewayAddress), $"the client has lost the gateway of {victim.Name}");
    }

    /// <summary>Kills a silo, and returns once every other has noticed: the clock may be moved then, and the loss was before.</summary>
    public async Task KillAsync(InProcessSiloHandle victim)
    {
        await CrashAsync(victim);
        await Eventually.IsTrueAsync(() => Silos.Where(s => s != victim).All(HasNoticed), $"{victim.Name} counts as dead everywhere");

        bool HasNoticed(InProcessSiloHandle other) =>
            other.ServiceProvider.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.GetSiloStatus(victim.SiloAddress) == SiloStatus.Dead
            && other.ServiceProvider.GetRequiredService<ClusterLosses>().LatestLoss > 0;
    }

    /// <summary>Moves the clock, once the buckets have handled its last move, and every earlier call has arrived.</summary>
    public async Task AdvanceAsync(TimeSpan duration)
    {
        await this.TicksEndedAsync();
        await SettleAsync();
        Time.Advance(duration);
    }

    /// <summary>Returns once every call has been answered, or is held by a bucket until its turn.</summary>
    /// <remarks>It polls, because a bucket raises no event when it gives a caller a place in its wait queue.</remarks>
    public Task SettleAsync() => Eventually.IsTrueAsync(IsSettled, "every call is answered or waits for its turn");

    /// <summary>Returns once a live grain has done the work that it has queued for itself, such as the turn that a direct call has asked for.</summary>
    /// <returns>The scheduler of the grain.</returns>
    public Task<TaskScheduler> CatchUpAsync(IAddressable grain)
    {
        Assert.True(Host.TryGetGrainContext(grain.GetGrainId(), out var context), $"{grain.GetGrainId()} is not active.");
        var reached = new TaskCompletionSource<TaskScheduler>(TaskCreationOptions.RunContinuationsAsynchronously);
        context.Scheduler.QueueAction(() => reached.SetResult(TaskScheduler.Current));
        return reached.Task;
    }

    /// <summary>Counts the timers that a live grain has set.</summary>
    public async Task<int> CountTimersAsync(IAddressable grain)
    {
        var scheduler = await CatchUpAsync(grain);
        return Silos.Sum(silo => ClockOf(silo).CountArmed(scheduler));
    }

    private bool IsSettled()
    {
        if (Calls.CountQueuedIfQuiet() is not { } queued)
        {
            return false;
        }

        return Storage.UnderWay == 0 && Acquiring <= queued + CallersWithTurns;
    }

    private int Acquiring => _throttles.Values.Sum(t => t.UnderWay);

    private int CallersWithTurns => _throttles.Values.Sum(t => t.Clock.Turns);

    /// <summary>The bucket's grain, as the external client calls it.</summary>
    public IBucketGrain Bucket(string ruleId, string key = "") =>
        Client.GetBucketGrain(Rules.Current.Rules.Single(r => r.Id == ruleId).Limit, ruleId, key);

    /// <summary>Opens all shards, as a cluster does in its first seconds.</summary>
    public Task OpenShardsAsync() =>
        Task.WhenAll(OwnedOf(Silos[0]).Shards.All.Select(Silos[0].ServiceProvider.GetRequiredService<ShardDirectory>().SearchAsync));

    /// <summary>Moves a shard to a silo, with all buckets of its keys.</summary>
    public Task MoveShardAsync(InProcessSiloHandle silo, string owner, string key = "") => Eventually.IsTrueAsync(
        () =>
        {
            var shard = OwnedOf(silo).Shards.Of(owner, key);
            silo.ServiceProvider.GetRequiredService<ShardOpener>().TryBegin([shard]);
            return shard is { State: ShardState.Open, Claim: null };
        },
        $"the shard of {key} is open on {silo.Name}");

    /// <summary>Makes a bucket that is not there yet live on a silo. All buckets of its key move there, unless it is a queue.</summary>
    public Task PlaceAsync(InProcessSiloHandle silo, string ruleId, string key = "") => Eventually.IsTrueAsync(
        async () =>
        {
            if (Bucket(ruleId, key) is ITokenBucketGrain)
            {
                await MoveShardAsync(silo, ruleId, key);
            }

            RequestContext.Set(IPlacementDirector.PlacementHintKey, silo.SiloAddress);
            await Bucket(ruleId, key).RunAsync(new PeekOp(0), Rules.Current.Version);
            RequestContext.Clear();
            if (await SiloOfAsync(ruleId, key) == silo.SiloAddress)
            {
                return true;
            }

            // The others may not have heard yet that it joined. One that is as new is dropped, where others move on.
            await Bucket(ruleId, key).RunAsync(new ResetOp());
            await Host.DeactivateAsync(Bucket(ruleId, key));
            return false;
        },
        $"the bucket {key} of {ruleId} lives on {silo.Name}");

    /// <summary>Where a bucket lives; null where it does not.</summary>
    public Task<SiloAddress?> SiloOfAsync(string ruleId, string key = "") =>
        Task.FromResult(Host.TryGetGrainContext(Bucket(ruleId, key).GetGrainId(), out var context) ? context.Address.SiloAddress : null);

    public async ValueTask DisposeAsync()
    {
        Storage.Break(null);
        Storage.Release();
        Setup.Stop.Open();
        await EndsAsync(Host.StopClusterClientAsync(), "the external client to stop");
        foreach (var silo in Silos)
        {
            await EndsAsync(Host.StopSiloAsync(silo), $"{silo.Name} to stop");
        }

        await EndsAsync(Host.DisposeAsync().AsTask(), "the cluster to end");
    }

    // The management grain would need a call to every silo for each type of grain, before each of thousands of tests.
    private static IEnumerable<KeyValuePair<GrainId, IGrainContext>> ActivationsOf(InProcessSiloHandle silo) =>
        (IEnumerable<KeyValuePair<GrainId, IGrainContext>>)silo.ServiceProvider.GetRequiredService(Activations);

    private static OwnedBuckets OwnedOf(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<OwnedBuckets>();

    /// <summary>Drops the rows of an earlier test, which have no activation whose end would remove them.</summary>
    private Task DropRowsAsync() => Eventually.IsTrueAsync(
        async () =>
        {
            await EndBucketsAsync();
            var tables = Silos.SelectMany(silo => OwnedOf(silo).Tables).ToArray();
            foreach (var (table, (key, row)) in tables.SelectMany(table => table.Entries.Where(entry => entry.Value.IsAsleep).Select(entry => (table, entry))))
            {
                lock (row)
                {
                    table.TryReplace(key, row, null);
                }
            }

            return tables.All(table => !table.Entries.Any(entry => entry.Value.IsAsleep));
        },
        "no row is left");

    /// <summary>Resets the buckets that neither time nor an edit ends.</summary>
    private async Task ResetBalancesAsync()
    {
        var left = Storage.Grains.Where(grain => $"{grain.Type}" == "throttle-token-bucket").Select(grain => $"{grain.Key}")
            .Where(key => !BucketGrainKey.IsInline(key)).Select(BucketGrainKey.Parse).Distinct().ToArray();
        if (left.Length > 0)
        {
            await Rules.ReplaceAsync([.. left.Select(bucket => bucket.RuleId).Distinct().Select(id => LimitBy.Credits(id, 1, 0, "key"))]);
            await Task.WhenAll(left.Select(bucket => Bucket(bucket.RuleId, bucket.Key).RunAsync(new ResetOp(), Rules.Current.Version).AsTask()));
            await EndBucketsAsync();
        }
    }

    private static async Task EndsAsync(Task task, string what)
    {
        try
        {
            await task.WaitAsync(Patience.OfTest, TimeProvider.System);
        }
        catch (TimeoutException)
        {
            Assert.Fail($"Waited {Patience.OfTest} for {what}.");
        }
    }

    private GrainTypeResolver Types => Silos[0].ServiceProvider.GetRequiredService<GrainTypeResolver>();

    private CountedThrottle ThrottleOf(IServiceProvider services) => _throttles.GetOrAdd(
        services, s => new(Setup.Throttle(s), ClockOf(s), Calls));

    private static TestClock ClockOf(IServiceProvider services) =>
        (TestClock)services.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains);

    private static void ConfigureSilo(ISiloBuilder silo, ClusterSetup setup, TestClock clock, CallWatch calls)
    {
        UseClock(silo.Services, clock);
        silo.Services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, setup.SiloTimeouts);
        silo.AddIncomingGrainCallFilter(calls);
        silo.AddOutgoingGrainCallFilter(calls);
        silo.Services.AddKeyedSingleton<IGrainStorage>("throttle", setup.Storage);
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(setup.Stop);
        if (setup.Processor is { } processor)
        {
            silo.Services.AddSingleton(processor);
        }

        setup.Silo(silo);
        setup.Services(silo.Services);
        silo.AddThrottleGrains(options =>
        {
            options.FirstRules = new RuleSet(setup.Rules);

            // Shards stay where a test has placed them.
            options.RebalanceInterval = Timeout.InfiniteTimeSpan;
            setup.Buckets(options);
        });
        silo.Services.AddThrottleClient();
    }

    // Silos watch one another in real time; only what belongs to the buckets stands still.
    private static void UseClock(IServiceCollection services, TestClock clock) => services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, clock);
}
