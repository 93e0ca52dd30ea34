using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Lifetime;

namespace Throttle.Tests.Cluster.Clocks;

/// <summary>Silos whose machines' clocks differ.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ClockTests
{
    private const int Hour = 3600;

    private static readonly Rule[] Rules =
    [
        .. new[]
        {
            LimitBy.TokenBucket("token", 10, "10/m", "user"),
            LimitBy.SlidingLog("log", 10, "1m", "user"),
            LimitBy.TokenBucket("kept", 10, "10/h", "user"),
            LimitBy.SlidingLog("kept-log", 10, "1h", "user"),
        }.Select(rule => rule with { OnError = OnError.Deny }),
    ];

    [Theory]
    [InlineData(-Hour)]
    [InlineData(-3)]
    [InlineData(3)]
    [InlineData(Hour)]
    public async Task Move_ToASiloWithAnotherClock_ChangesNothing(int secondsAhead)
    {
        await using var cluster = await StartAsync(secondsAhead);
        await UseUpAsync(cluster, "Silo_1");
        var before = await PeekAsync(cluster);

        await cluster.Host.StopSiloAsync(cluster.Silos.Single(s => s.Name == "Silo_1"));

        Assert.Equal(before, await PeekAsync(cluster));
        await cluster.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.All(await PeekAsync(cluster), rule => Assert.Equal(10, rule.Remaining));
    }

    [Theory]
    [InlineData(-Hour)]
    [InlineData(-3)]
    [InlineData(3)]
    [InlineData(Hour)]
    public async Task Crash_TheOtherSiloHasAnotherClock_GrantsNothingMore(int secondsAhead)
    {
        await using var cluster = await StartAsync(secondsAhead);
        await UseUpAsync(cluster, "Silo_1");

        await cluster.KillAsync(cluster.Silos.Single(s => s.Name == "Silo_1"));

        Assert.All(await PeekAsync(cluster), rule => Assert.Equal(0, rule.Remaining));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.All(await PeekAsync(cluster), rule => Assert.Equal(0, rule.Remaining));

        // The crash has lost a permit that was reserved in storage, so a full bucket takes a little longer.
        await cluster.AdvanceAsync(TimeSpan.FromHours(2));
        Assert.All(await PeekAsync(cluster), rule => Assert.Equal(10, rule.Remaining));
    }

    [Theory]
    [InlineData(-Hour)]
    [InlineData(-3)]
    [InlineData(3)]
    [InlineData(Hour)]
    public async Task Restart_OfASiloWithAnotherClock_GrantsNothingMore(int secondsAhead)
    {
        await using var cluster = await StartAsync(secondsAhead, silos: 1);
        await UseUpAsync(cluster, "Silo_0");
        var before = await PeekAsync(cluster);

        var second = await cluster.Host.StartAdditionalSiloAsync();
        await cluster.Host.StopSiloAsync(cluster.Silos.Single(s => s.Name == "Silo_0"));
        Assert.Equal(before, await PeekAsync(cluster));
        await cluster.Host.StartAdditionalSiloAsync();
        await cluster.Host.StopSiloAsync(second);

        Assert.Equal(before, await PeekAsync(cluster));
    }

    [Theory]
    [InlineData(-Hour)]
    [InlineData(Hour)]
    public async Task Buckets_WallClockOfTheOwnerIsStepped_NeitherRefillNorStandStill(int seconds)
    {
        await using var cluster = await StartAsync(secondsAhead: 0);
        await UseUpAsync(cluster, "Silo_1");

        ThrottleCluster.ClockOf(cluster.Silos.Single(s => s.Name == "Silo_1")).Step(TimeSpan.FromSeconds(seconds));

        Assert.All(await PeekAsync(cluster), rule => Assert.Equal(0, rule.Remaining));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5.9));
        Assert.All(await PeekAsync(cluster), rule => Assert.Equal(0, rule.Remaining));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.2));
        Assert.Equal(1, (await PeekAsync(cluster))[0].Remaining);
    }

    [Fact]
    public async Task Start_ClockWasSetBackWhileAllSilosWereStopped_PersistedBucketsContinue()
    {
        var storage = new TestStorage();
        DateTimeOffset end;
        await using (var first = await ThrottleCluster.StartAsync(new() { Rules = Rules, Storage = storage }))
        {
            await UseUpAsync(first, "Silo_0");
            end = first.Time.GetUtcNow();
        }

        await using var second = await ThrottleCluster.StartAsync(new() { Rules = Rules, Storage = storage, Start = end - TimeSpan.FromDays(1) });

        Assert.Equal(0, (await PeekAsync(second, "kept"))[0].Remaining);
        await second.AdvanceAsync(TimeSpan.FromMinutes(6));
        Assert.Equal(1, (await PeekAsync(second, "kept"))[0].Remaining);
        await second.AdvanceAsync(TimeSpan.FromMinutes(54));
        Assert.Equal(10, (await PeekAsync(second, "kept"))[0].Remaining);
        Assert.Equal(10, (await PeekAsync(second, "kept-log"))[0].Remaining);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(600, true)]
    [InlineData(1, false)]
    [InlineData(600, false)]
    public async Task Start_ClockIsBehindTheEndOfASpentWindow_GrantsOnlyTheNextWindow(int calls, bool isSwept)
    {
        var setup = new ClusterSetup
        {
            Silos = 1,
            Rules = [LimitBy.FixedWindow("daily", 600, "1d", "user")],
            Start = new ClusterSetup().Start.AddDays(1).AddSeconds(-2),
            Buckets = options => (options.FewActivations, options.IsStoreSwept) = (0, isSwept),
        };
        await using (var first = await ThrottleCluster.StartAsync(setup))
        {
            for (var call = 1; call <= calls; call++)
            {
                Assert.Equal(600 - (call * 600 / calls), await first.TakeAsync("1", 600 / calls));
            }

            await first.AdvanceAsync(CrowdedCluster.IdleTime);
            await first.SweepUntilAsync();
            await Eventually.IsTrueAsync(
                () => first.Silos[0].Owned().Count == (isSwept ? 0 : 1), "only a row for the deletion stays");
        }

        await using var second = await ThrottleCluster.StartAsync(setup with { Stop = new() });
        var early = await second.TakeAsync("1", 600);
        await second.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Equal([-1, 0], new[] { early, await second.TakeAsync("1", 600) }.Order());
    }

    [Fact]
    public async Task Compare_MachineWasPaused_SiloCatchesUp()
    {
        await using var cluster = await StartAsync(secondsAhead: 0);
        await StopWatchesAsync(cluster);
        foreach (var paused in cluster.Silos)
        {
            var watch = paused.ServiceProvider.GetRequiredService<ClockWatch>();
            var clock = paused.ServiceProvider.GetRequiredService<MonotonicClock>();
            clock.Set(clock.Now - (5 * Ticks.PerSecond));

            await watch.CompareAsync(CancellationToken.None);

            Assert.Equal(cluster.Time.GetUtcNow().UtcTicks, clock.Now);
        }
    }

    [Fact]
    public async Task Compare_OvertakenByAnotherSilosTime_AddsThePauseOnce()
    {
        var held = new AsyncLocal<Task?>();
        var filter = new CallFilter(async call =>
        {
            await call.Invoke();
            await (held.Value ?? Task.CompletedTask);
        });
        await using var cluster = await ThrottleCluster.StartAsync(new() { Services = filter.AddTo });
        await StopWatchesAsync(cluster);
        var watch = cluster.Silos[0].ServiceProvider.GetRequiredService<ClockWatch>();
        var clock = cluster.Silos[0].ServiceProvider.GetRequiredService<MonotonicClock>();
        var now = clock.Now;
        var told = new TaskCompletionSource();
        clock.Set(now - (5 * Ticks.PerSecond));
        held.Value = told.Task;

        var comparing = watch.CompareAsync(CancellationToken.None);
        watch.Hear(now, caller: 0);
        var heard = clock.Now;
        told.SetResult();
        await comparing;

        Assert.Equal((now, now), (heard, clock.Now));
    }

    [Fact]
    public async Task Batch_ToAMachineThatWasPaused_BringsTheTime()
    {
        await using var cluster = await StartAsync(secondsAhead: 0);
        await StopWatchesAsync(cluster);
        var paused = cluster.Silos[1];
        var now = NowOf(paused);
        paused.ServiceProvider.GetRequiredService<MonotonicClock>().Set(now - (5 * Ticks.PerSecond));
        var batch = new BatchWire
        {
            Owners = ["token"],
            OwnerOf = [0],
            Keys = ["1"],
            Permits = [1],
            Silo = paused.SiloAddress.GetConsistentHashCode(),
        };

        await cluster.Silos[0].ServiceProvider.GetRequiredService<ILocalSilo>().AskEachAsync(batch, Patience.OfCall);

        Assert.Equal(now, NowOf(paused));
    }

    [Fact]
    public async Task Join_FirstQuestionsForTheTimeAreLost_TakesTheClustersTimeAllTheSame()
    {
        var lost = 0;
        var filter = new CallFilter(call =>
            call.MethodName == nameof(ISiloAgent.GetTimeAsync) && Interlocked.Increment(ref lost) <= 3 ? throw new TimeoutException() : call.Invoke());
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            ClockOffset = name => TimeSpan.FromSeconds(name == "Silo_0" ? 0 : 20),
            Services = filter.AddTo,
        });

        var second = await cluster.Host.StartAdditionalSiloAsync();

        Assert.Equal(cluster.Time.GetUtcNow().UtcTicks, NowOf(second));
    }

    [Fact]
    public async Task Join_OvertakenByAnotherSiloWhileTheOthersAreSilent_TakesThatSilosTime()
    {
        var (silent, questions, overtaken) = (Array.Empty<SiloAddress>(), 0, new TaskCompletionSource());
        var filter = new CallFilter(async call =>
        {
            if (call.MethodName is nameof(ISiloAgent.GetTimeAsync) or nameof(ISiloAgent.GetLossesAsync)
                && SystemTargetGrainId.TryParse(call.TargetId, out var agent) && silent.Contains(agent.GetSiloAddress()))
            {
                if (call.MethodName == nameof(ISiloAgent.GetLossesAsync) && Interlocked.Increment(ref questions) == 1)
                {
                    await overtaken.Task;
                }

                throw new TimeoutException();
            }

            await call.Invoke();
        });

        // Only the first new silo has a clock that is ahead.
        await using var cluster = await ThrottleCluster.StartAsync(
            new() { ClockOffset = _ => TimeSpan.FromSeconds(silent.Length > 0 && questions == 0 ? 20 : 0), Services = filter.AddTo });
        silent = [.. cluster.Silos.Select(silo => silo.SiloAddress)];
        var starting = cluster.Host.StartAdditionalSiloAsync();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref questions) > 0, "the first new silo asks for losses");

        await cluster.Host.StartAdditionalSiloAsync();
        overtaken.SetResult();

        Assert.Equal(cluster.Time.GetUtcNow().UtcTicks, NowOf(await starting));
    }

    [Fact]
    public async Task Join_WhileTheLastSiloStops_TakesItsTimeAndItsBuckets()
    {
        await using var cluster = await StartAsync(-Hour, silos: 1);
        var (last, now) = (cluster.Silos[0], NowOf(cluster.Silos[0]));
        var status = last.ServiceProvider.GetRequiredService<ISiloStatusOracle>();
        await cluster.Bucket("token", "1").AcquireAsync(3);
        cluster.Setup.Stop.Close();
        var stopping = cluster.Host.StopSiloAsync(last);
        await Eventually.IsTrueAsync(() => status.CurrentStatus == SiloStatus.ShuttingDown, "the silo stops");

        var next = await cluster.Host.StartAdditionalSiloAsync();
        var reply = await next.ServiceProvider.GetRequiredService<IGrainFactory>().GetTokenBucket("token", "1").AcquireAsync();
        cluster.Setup.Stop.Open();
        await stopping;

        Assert.Equal((now, 6), (NowOf(next), reply.Remaining));
    }

    [Fact]
    public async Task Join_ClockIsFarOff_IsRefusedWithTheReason()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            ClockOffset = name => name == "Silo_0" ? TimeSpan.Zero : TimeSpan.FromSeconds(-31),
        });

        var refused = await Assert.ThrowsAnyAsync<Exception>(() => cluster.Host.StartAdditionalSiloAsync());

        ApprovedMessages.Expect("far off", refused.GetBaseException().Message);
    }

    [Fact]
    public async Task Warning_ClockDiffersByASecond_NamesTheDifference()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            ClockOffset = name => TimeSpan.FromSeconds(name == "Silo_0" ? 0 : 1),
        });
        var clock = (await cluster.Host.StartAdditionalSiloAsync()).ServiceProvider.GetRequiredService<IMachineClock>();

        Assert.Equal(TimeSpan.FromSeconds(1), clock.Difference);
        ApprovedMessages.Expect("a second ahead", clock.Warning!);
    }

    [Fact]
    public async Task Wait_ClientAndOwnerDiffer_DelaysAreTheOwners()
    {
        await using var cluster = await StartAsync(Hour);
        await cluster.Rules.ReplaceAsync([LimitBy.LeakyBucket("pace", 1, "1/s", "user")]);
        foreach (var silo in cluster.Silos)
        {
            await cluster.PlaceAsync(silo, "pace", silo.Name);
            var request = new ThrottleRequest([("user", silo.Name)], 1, TimeSpan.FromSeconds(10));
            await cluster.Throttle.ReserveAsync(request);

            Assert.Equal(TimeSpan.FromSeconds(1), (await cluster.Throttle.ReserveAsync(request)).Delay);
            var waiting = cluster.Throttle.AcquireAsync(request).AsTask();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
            Assert.True((await waiting).IsAllowed);
        }
    }

    [Fact]
    public async Task Lease_OwnersClockIsAhead_EndsAfterTheLeaseTimeAllTheSame()
    {
        await using var cluster = await StartAsync(Hour);
        await cluster.Rules.ReplaceAsync([LimitBy.Concurrency("jobs", 1, "10s", "user")]);
        foreach (var silo in cluster.Silos)
        {
            await cluster.PlaceAsync(silo, "jobs", silo.Name);
            var held = await cluster.Throttle.AcquireAsync([("user", silo.Name)]);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10) - TimeSpan.FromTicks(1));
            Assert.False((await cluster.Throttle.AcquireAsync([("user", silo.Name)])).IsAllowed);
            await cluster.AdvanceAsync(TimeSpan.FromTicks(1));
            Assert.True((await cluster.Throttle.AcquireAsync([("user", silo.Name)])).IsAllowed);
            Assert.False(await cluster.Throttle.EndLeaseAsync(held.Lease!));
        }
    }

    [Fact]
    public async Task Time_OfASiloThatWasDeclaredDead_RefillsNothing()
    {
        await using var cluster = await StartAsync(secondsAhead: 0, silos: 3);
        var (listener, living, dead) = (cluster.Silos[0], cluster.Silos[1], cluster.Silos[2]);
        await cluster.KillAsync(dead);
        var watch = listener.ServiceProvider.GetRequiredService<ClockWatch>();
        var before = NowOf(listener);
        var later = before + (5 * Ticks.PerSecond);

        watch.Hear(later, dead.SiloAddress.GetConsistentHashCode());
        Assert.Equal(before, NowOf(listener));

        watch.Hear(later, living.SiloAddress.GetConsistentHashCode());
        Assert.Equal(later, NowOf(listener));
    }

    /// <summary>Starts silos of which the first has another clock, and returns once they have agreed on the time.</summary>
    private static async Task<ThrottleCluster> StartAsync(int secondsAhead, short silos = 2)
    {
        var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = silos,
            Rules = Rules,
            ClockOffset = name => name == "Silo_0" ? TimeSpan.FromSeconds(secondsAhead) : TimeSpan.Zero,
            Buckets = options => options.MaxClockDifference = TimeSpan.FromDays(1),
        });
        await Eventually.IsTrueAsync(() => cluster.Silos.Select(NowOf).Distinct().Count() == 1, "all silos have the same time");
        return cluster;
    }

    /// <summary>A comparison that is under way while a test sets the clock back would catch up by half of that.</summary>
    private static Task StopWatchesAsync(ThrottleCluster cluster) =>
        Task.WhenAll(cluster.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<ClockWatch>().StopAsync()));

    private static long NowOf(InProcessSiloHandle silo) => silo.ServiceProvider.GetRequiredService<MonotonicClock>().Now;

    private static async Task UseUpAsync(ThrottleCluster cluster, string siloName)
    {
        foreach (var rule in Rules)
        {
            await cluster.PlaceAsync(cluster.Silos.Single(s => s.Name == siloName), rule.Id, "1");
        }

        Assert.True((await cluster.Throttle.AcquireAsync([("user", "1")], 10)).IsAllowed);
    }

    private static async Task<(string Rule, long Remaining, long ResetAfterTicks)[]> PeekAsync(ThrottleCluster cluster, string? only = null) =>
    [
        .. (await cluster.Throttle.PeekAsync(new([("user", "1")], 0))).Rules
            .Where(rule => only is null || rule.Rule.Id == only)
            .Select(rule => (rule.Rule.Id, rule.Limiter.Remaining, rule.Limiter.ResetAfterTicks)),
    ];
}
