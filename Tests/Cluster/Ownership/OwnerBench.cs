using System.Collections.Immutable;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Storage;
using Throttle.Client.Rules;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Buckets;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Ownership;

/// <summary>A <see cref="BucketOwner"/> without a silo. This object stands in for its activation, and notes what the owner asks for.</summary>
internal sealed class OwnerBench : IActivation, IAsyncDisposable
{
    private readonly TaskFactory _scheduler = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
    private readonly ServiceProvider _services;
    private readonly ClusterRules _rules;
    private RuleSetWire _published;

    private OwnerBench(Rule rule, string grainKey)
    {
        (Id, _published) = (GrainId.Create("bucket", grainKey), RuleSetWire.From(new RuleSet([rule])) with { Version = 1 });
        var grains = Fake.Of<IGrainFactory>(_ => Fake.Of<IRuleGrain>(AnswerAsRuleGrain));
        _rules = new(grains, new(), Time, NullLogger<ClusterRules>.Instance);
        var members = new ClusterMembershipSnapshot(ImmutableDictionary<SiloAddress, ClusterMember>.Empty, default);
        _services = new ServiceCollection().AddLogging().AddSerializer()
            .AddKeyedSingleton<TimeProvider>(TimeProviderNames.Grains, Time).AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, RealTime)
            .AddKeyedSingleton<IGrainStorage>(ThrottleProviders.Storage, Storage)
            .AddSingleton(grains).AddSingleton(_rules).AddSingleton(new MonotonicClock(Time))
            .AddSingleton(Options.Create(new BucketGrainOptions { IsAlone = true }))
            .AddSingleton(Fake.Of<IClusterMembershipService>(_ => members))
            .AddSingleton(Fake.Of<ILocalSiloDetails>(_ => SiloAddress.New(IPAddress.Loopback, 1, 1)))
            .AddSingleton(Fake.Of<IGrainRuntime>(_ => throw new NotSupportedException()))
            .AddSingleton(Fake.Of<IGrainContextAccessor>(_ => throw new NotSupportedException()))
            .AddSingleton(services => new ThrottleInstruments(services))
            .AddSingleton<SiloLife>().AddSingleton<SiloContext>().AddSingleton<HostMembership>().AddSingleton<ClusterLosses>()
            .AddSingleton<BucketRoom>().AddSingleton<OwnedBuckets>().AddSingleton<IdleBuckets>().AddSingleton<Presumptions>()
            .AddSingleton(services => ActivatorUtilities.CreateInstance<BucketContext>(services, new HandOver(null!, null!, null!, null!)))
            .BuildServiceProvider();
        Owner = new(_services.GetRequiredService<BucketContext>(), this);
        Owner.Tenancy.TryBegin();
    }

    public VirtualTimeProvider Time { get; } = new(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));

    /// <summary>The clock of time-outs.</summary>
    public VirtualTimeProvider RealTime { get; } = new(DateTimeOffset.UnixEpoch);

    public TestStorage Storage { get; } = new();

    public BucketOwner Owner { get; private set; }

    public GrainId Id { get; }

    public MembershipVersion RegisteredAt => default;

    public Task Ended => throw new NotSupportedException();

    /// <summary>The time until the timer fires; null without a timer.</summary>
    public TimeSpan? Timer { get; private set; }

    public TimeSpan KeptFor { get; private set; }

    public bool IsEnding { get; private set; }

    /// <summary>Runs a test on one scheduler, as Orleans runs a grain.</summary>
    public static async Task RunAsync(Rule rule, Func<OwnerBench, Task> test, string? grainKey = null)
    {
        await using var bench = new OwnerBench(rule, grainKey ?? $"{rule.Id}/1");
        await bench._rules.StartAsync(null, CancellationToken.None);
        await bench._scheduler.StartNew(() => test(bench), CancellationToken.None).Unwrap().WaitAsync(Patience.OfTest, TimeProvider.System);
    }

    public async Task<BucketReply> AcquireAsync(long permits, CancellationToken cancellationToken = default)
    {
        var (reply, failure) = await Owner.ExecuteAsync(
            new(_published.Version, IsRequest: true),
            transaction =>
            {
                var decision = transaction.Bucket.Acquire(permits, transaction.Now);
                transaction.StoreBeforeAnswer(decision.Grant);
                return transaction.Reply(decision);
            },
            cancellationToken);
        return failure ?? reply;
    }

    public async Task<Answer<TResult>> RunAsync<TResult>(IBucketOp<TResult> op) =>
        (await BucketOps.AnswerAsync(Owner, OpWire.From(op).ToOp(), _published.Version, null, CancellationToken.None)).ToAnswer(op);

    /// <returns>The permits that are left after a direct call; null if the bucket does not answer it.</returns>
    public long? AskDirectly(long permits) =>
        Owner.Context.Owned.TryAcquire(new(_rules.Current, 0, "1", permits), out var decision) ? decision.Remaining : null;

    public void Publish(params Rule[] rules) => _published = _published.Follow(new RuleSet(rules, _published.Version + 1));

    public void FireTimer()
    {
        Time.Advance(Timer!.Value);
        Timer = null;
        Owner.Wake();
    }

    /// <summary>Replaces the owner without an end of the old one.</summary>
    public void Crash() => (Owner = new(Owner.Context, this)).Tenancy.TryBegin();

    /// <summary>Waits until the actions that were posted so far have run.</summary>
    public Task CatchUpAsync() => _scheduler.StartNew(static () => { }, CancellationToken.None);

    public void SetTimer(long at) => Timer = at == Ticks.Never ? null : TimeSpan.FromTicks(at - Owner.Now);

    public void KeepFor(TimeSpan time) => KeptFor = time;

    public void Post(Action action) => _scheduler.StartNew(action, CancellationToken.None).Ignore();

    public void End(bool isIdle) => IsEnding = true;

    public async ValueTask DisposeAsync()
    {
        await _rules.StopAsync();
        _rules.Dispose();
        await _services.DisposeAsync();
    }

    private object AnswerAsRuleGrain(object?[] arguments) => arguments switch
    {
        [long, long, CancellationToken stopping] => new ValueTask<RuleSetWire?>(new TaskCompletionSource<RuleSetWire?>().Task.WaitAsync(stopping)),
        [long, _] => new ValueTask<OverridePagesWire>(new OverridePagesWire(0, [])),
        _ => new ValueTask<RuleSetWire>(_published),
    };
}
