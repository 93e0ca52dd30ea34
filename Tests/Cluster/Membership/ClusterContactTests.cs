using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Membership;
using Throttle.Grains.Ownership;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Queues;

namespace Throttle.Tests.Cluster.Membership;

/// <summary>A silo that no longer knows whether it still is a member.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ClusterContactTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silo_ReachesNobodyOrIsNotListed_GrantsNothingMeanwhile(bool isListEmpty)
    {
        var timeouts = new SkippingClock();
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.TokenBucket("fast", 10, "1/m", "user") with { OnError = OnError.Deny, Durability = Durability.Memory }],
            SiloTimeouts = timeouts,
            Services = services => StopWatching(services),
        });
        var services = cluster.Silos[0].ServiceProvider;
        var owned = services.GetRequiredService<OwnedBuckets>();
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);
        await Eventually.IsTrueAsync(async () => (await throttle.AcquireAsync([("user", "1")])).Error is null, "the bucket answers");
        var (isReachable, time) = (false, new VirtualTimeProvider(DateTimeOffset.UnixEpoch));
        using var contact = Start(services, owned, time, () => isReachable || isListEmpty, () => isReachable);

        await CheckUntilAsync(() => contact.LostFor > TimeSpan.Zero && !owned.IsOpen);
        Assert.Equal(isListEmpty, contact.IsUnlisted);
        var known = await timeouts.SkipUntilAsync(throttle.AcquireAsync([("user", "1")]).AsTask());
        var unknown = await timeouts.SkipUntilAsync(throttle.AcquireAsync([("user", "2")]).AsTask());
        Assert.Equal((false, false), (known.IsAllowed, unknown.IsAllowed));
        Assert.NotNull(known.Error);
        Assert.NotNull(unknown.Error);

        isReachable = true;
        await CheckUntilAsync(() => contact.LostFor is null && owned.IsOpen);

        Assert.True((await cluster.Bucket("fast", "2").AcquireAsync()).IsAllowed);
        await Eventually.IsTrueAsync(async () => (await throttle.AcquireAsync([("user", "1")])).Error is null, "the throttle gets answers again");

        Task CheckUntilAsync(Func<bool> isDone) => Eventually.IsTrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return isDone();
            },
            "the silo notices");
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public async Task Silo_StandsStillBeforeItsFirstContact_ClosesItsBucketsInTime(long lateTicks, bool isOpen)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Services = StopWatching });
        var services = cluster.Silos[0].ServiceProvider;
        var owned = services.GetRequiredService<OwnedBuckets>();

        using var contact = Start(services, owned, cluster.Time, () => false, () => false, bucketTime: cluster.Time);

        var longest = ClusterContact.LongestWithout(new() { ProbeTimeout = TimeSpan.FromSeconds(1) });
        Assert.Equal(isOpen, owned.IsOpenAt(owned.Clock.Now + longest.Ticks + lateTicks));
    }

    [Fact]
    public async Task Silo_HasLostItsCluster_DeliversNoWorkUntilItIsBack()
    {
        var worker = new Worker();
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.Queue("mail", 10, "1/s", "user") with { Durability = Durability.Memory }],
            Processor = worker,
            Services = StopWatching,
        });
        var owned = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>();
        await cluster.Queues.EnqueueAsync("mail", "1", new("a", default));
        var dueAt = (await cluster.Queues.EnqueueAsync("mail", "1", new("b", default))).Receipt.DueAt;
        await cluster.ArmedAsync(dueAt);

        owned.OpenUntil = 0;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        // The silo has looked at its queue, and will do so again.
        await cluster.ArmedAsync(dueAt + Ticks.PerSecond);
        Assert.Equal(["a"], worker.Of("1"));

        owned.OpenUntil = Ticks.Never;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await Eventually.IsTrueAsync(() => worker.Of("1").Count == 2, "the work is delivered");
    }

    [Fact]
    public async Task Silo_HasLostItsCluster_GrantsNothingToWaitingCallersUntilItIsBack()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.TokenBucket("slow", 1, "1/s", "user") with { Durability = Durability.Memory }],
            Services = StopWatching,
        });
        var owned = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>();
        var throttle = cluster.ThrottleOf(cluster.Silos[0]);
        var dueAt = owned.Clock.Now + Ticks.PerSecond;
        await throttle.AcquireAsync([("user", "1")]);
        var waiting = throttle.AcquireAsync(new ThrottleRequest([("user", "1")]) { MaxWait = TimeSpan.FromMinutes(1) }).AsTask();
        await cluster.ArmedAsync(dueAt);

        owned.OpenUntil = 0;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await cluster.ArmedAsync(dueAt + Ticks.PerSecond);
        Assert.False(waiting.IsCompleted);

        owned.OpenUntil = Ticks.Never;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.True((await waiting).IsAllowed);
    }

    [Fact]
    public async Task Silo_HandsItsBucketsOver_KeepsRenewingItsContact()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Services = WatchOften });
        var silo = cluster.Silos[1];
        var (owned, status) = (silo.ServiceProvider.GetRequiredService<OwnedBuckets>(), silo.ServiceProvider.GetRequiredService<ISiloStatusOracle>());
        cluster.Setup.Stop.Close();
        var stopping = cluster.Host.StopSiloAsync(silo);
        try
        {
            await Eventually.IsTrueAsync(() => status.CurrentStatus == SiloStatus.ShuttingDown, "the silo stops");
            owned.OpenUntil = 0;
            await Eventually.IsTrueAsync(() => owned.OpenUntil > 0, "the silo renews its contact");
        }
        finally
        {
            cluster.Setup.Stop.Open();
            await stopping;
        }
    }

    [Fact]
    public async Task Silo_WithOneFakeClockForEverything_IsNotFencedByIt()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,

            // Orleans stamps its heartbeat with the real time, and may declare itself dead if the clock of its membership is far ahead.
            Start = TimeProvider.System.GetUtcNow(),
            Services = services => WatchOften(services.AddKeyedSingleton(
                TimeProviderNames.Membership, (provider, _) => provider.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Grains))),
        });
        var owned = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnedBuckets>();

        owned.OpenUntil = 0;

        await Eventually.IsTrueAsync(() => owned.OpenUntil == Ticks.Never, "no advance of the clock can close the buckets");
    }

    private static void WatchOften(IServiceCollection services) => services.Replace(ServiceDescriptor.Singleton(provider => ActivatorUtilities.CreateInstance<ClusterContact>(
        provider, Options.Create(new ClusterMembershipOptions { ProbeTimeout = TimeSpan.FromMilliseconds(100), MaxProbeTimeout = TimeSpan.FromMinutes(5) }))));

    /// <summary>Otherwise the silo's own watch would open the buckets again.</summary>
    private static void StopWatching(IServiceCollection services) =>
        services.PostConfigure<ClusterMembershipOptions>(o => o.ProbeTimeout = TimeSpan.FromDays(1));

    /// <summary>Starts a watch whose list of members has another silo, which nobody reaches.</summary>
    private static ClusterContact Start(
        IServiceProvider services, OwnedBuckets owned, TimeProvider time, Func<bool> isReachable, Func<bool> isListed, TimeProvider? bucketTime = null)
    {
        var self = services.GetRequiredService<ILocalSiloDetails>();
        var other = SiloAddress.New(new(self.SiloAddress.Endpoint.Address, 1), 1);
        var snapshot = new ClusterMembershipSnapshot(
            new[] { self.SiloAddress, other }.ToImmutableDictionary(silo => silo, silo => new ClusterMember(silo, SiloStatus.Active, "silo")), new(1));
        var membership = Fake.Of<IClusterMembershipService>(arguments => arguments.Length == 0 ? snapshot
            : isReachable() ? default(ValueTask)
            : ValueTask.FromException(new TimeoutException("The list of members does not answer.")));
        var contact = new ClusterContact(
            membership,
            Fake.Of<IMembershipTable>(_ => Task.FromResult(
                isListed() ? new MembershipTableData(Tuple.Create(new MembershipEntry { SiloAddress = self.SiloAddress }, ""), new(1, "")) : new(new(0, "")))),
            new SiloAgents(_ => throw new TimeoutException("The silo does not answer."), membership, TimeProvider.System),
            owned,
            self,
            Options.Create(new ClusterMembershipOptions { ProbeTimeout = TimeSpan.FromSeconds(1) }),
            bucketTime ?? TimeProvider.System,
            NullLogger<ClusterContact>.Instance,
            new(time));
        contact.Start();
        return contact;
    }
}
