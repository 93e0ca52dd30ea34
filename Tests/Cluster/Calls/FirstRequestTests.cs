using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

public sealed class FirstRequestTests
{
    private const int Keys = 1_000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ReserveEach_NewKeysWithAQuota_NeedOneReadOneWriteAndNoTimerEach(bool isInSilo)
    {
        var (clock, operations) = (new CountingClock(), new int[3]);
        await using var cluster = await ThrottleCluster.StartAsync(new()
        {
            Silos = 1,
            Rules = [LimitBy.TokenBucket("burst", 2000, "1000/s", "user"), LimitBy.FixedWindow("daily", 10_000, "1d", "user")],
            Services = services => services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, clock),
        });
        cluster.Storage.Delay = async _ => await Task.Yield();
        cluster.Storage.Break((operation, grain) =>
        {
            Interlocked.Add(ref operations[(int)operation], $"{grain.Type}" == "throttle-token-bucket" ? 1 : 0);
            return StorageFault.None;
        });
        var before = clock.Timers;

        var decisions = await (isInSilo ? cluster.ThrottleOf(cluster.Silos[0]) : cluster.Throttle)
            .ReserveEachAsync([.. Enumerable.Range(0, Keys).Select(key => new ThrottleRequest(new Attributes("user", $"{key}")))]);

        Assert.All(decisions, decision => Assert.Equal((1999, null), (decision.Remaining, decision.Error)));
        Assert.Equal([Keys, Keys, 0], operations);
        Assert.InRange(clock.Timers - before, 1, Keys / 4);
    }

    [Fact]
    public async Task CreateReference_InASiloOrAClient_AllocatesOnlyTheProxyAndItsKey()
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 1 });
        foreach (var factory in (IGrainFactory[])[cluster.Client, cluster.Silos[0].ServiceProvider.GetRequiredService<IGrainFactory>()])
        {
            var (references, least) = (new TokenBucketReferences(factory), long.MaxValue);
            for (var i = 0; i < 10; i++)
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                references.Create("burst/1");
                least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
            }

            Assert.InRange(least, 1, 128);
        }
    }

    /// <summary>
    /// Postpones timers of a second or more. A silo asks again for a shard that takes a second to open, and each of its keys then sets a timer.
    /// </summary>
    private sealed class CountingClock : TimeProvider
    {
        private int _timers;

        public int Timers => Volatile.Read(ref _timers);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Increment(ref _timers);
            var delay = dueTime >= TimeSpan.FromSeconds(1) ? Patience.OfTest : TimeSpan.Zero;
            return System.CreateTimer(callback, state, dueTime + delay, period);
        }
    }
}
