using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Invocation;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Waiting;

/// <summary>A caller that knows its turn, and whose further calls to the bucket fail at once.</summary>
public sealed class UnreachableOwnerTests
{
    // Calls succeed again after this many, so that a caller without pauses fails the test and does not hang it.
    private const int MostFailures = 1_000;
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(10);

    private readonly ShortTimers _timers = new(new());
    private WaitReply _told;
    private int _failures;

    private int Failures => Volatile.Read(ref _failures);

    [Fact]
    public async Task Acquire_LessThanAMillisecondBeforeItsTurn_PausesBetweenCalls()
    {
        await using var cluster = await StartAsync(isSilent: false);
        var waiting = await WaitAsync(cluster, CancellationToken.None);

        cluster.Time.Advance(Turn - TimeSpan.FromTicks(1));

        await Eventually.IsTrueAsync(() => _timers.Count >= 5 || Failures >= MostFailures, "the caller has tried again");
        Assert.InRange(Failures - _timers.Count, -MostFailures, MostFailures / 2);
        Assert.False(waiting.IsCompleted);
        cluster.Time.Advance(TimeSpan.FromTicks(1));
        Assert.True((await waiting).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Acquire_Cancelled_EndsBeforeItsTurnAfterFewCalls(bool isSilent)
    {
        await using var cluster = await StartAsync(isSilent);
        using var cancel = new CancellationTokenSource();
        var waiting = await WaitAsync(cluster, cancel.Token);
        var circuits = cluster.Silos[0].ServiceProvider.GetRequiredService<OwnerCircuits>();
        await Eventually.IsTrueAsync(() => circuits.OpenCount == (isSilent ? 1 : 0), "the circuit is open only if the silo is silent");

        _ = cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _timers.Time.SkipUntilAsync(waiting));
        Assert.InRange(Failures, 1, MostFailures / 2);
    }

    private async Task<Task<Decision>> WaitAsync(ThrottleCluster cluster, CancellationToken cancellationToken)
    {
        var throttle = cluster.Silos[0].ServiceProvider.GetRequiredService<IThrottle>();
        var granted = await cluster.Bucket("one", "1").AcquireAsync(cancellationToken: CancellationToken.None);
        _told = new(WaitStatus.Waiting, granted with { WaitTicks = Turn.Ticks });
        var waiting = throttle.AcquireAsync(new ThrottleRequest([("user", "1")]) { MaxWait = TimeSpan.FromMinutes(1) }, cancellationToken).AsTask();
        await Eventually.IsTrueAsync(() => Failures > 0, "a call of the waiting caller has failed");
        return waiting;
    }

    private Task<ThrottleCluster> StartAsync(bool isSilent) => ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Rules = [LimitBy.TokenBucket("one", 1, "1/10s", "user") with { Durability = Durability.Memory }],
        Services = services =>
        {
            services.AddKeyedSingleton<TimeProvider>(TimeProviderNames.Messaging, _timers);
            new CallFilter(call => InvokeAsync(call, isSilent)).AddTo(services);
        },
    });

    private Task InvokeAsync(IOutgoingGrainCallContext call, bool isSilent)
    {
        // The grain would keep the first call open for seconds before it tells the turn.
        if (call.MethodName is nameof(IBucketGrain.WaitAsync) or nameof(IBatchGrain.IsSilentAsync))
        {
            call.Response = call.MethodName is nameof(IBucketGrain.WaitAsync) ? Response.FromResult(_told) : Response.FromResult(isSilent);
            return Task.CompletedTask;
        }

        return call.MethodName is nameof(IBucketGrain.AwaitAsync) or nameof(IBucketGrain.LeaveAsync) && Interlocked.Increment(ref _failures) <= MostFailures
            ? Task.FromException(new SiloUnavailableException("The silo is gone."))
            : call.Invoke();
    }

    /// <summary>Real time that counts the timers of one millisecond.</summary>
    private sealed class ShortTimers(SkippingClock time) : TimeProvider
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public SkippingClock Time => time;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Interlocked.Add(ref _count, dueTime == TimeSpan.FromMilliseconds(1) ? 1 : 0);
            return time.CreateTimer(callback, state, dueTime, period);
        }
    }
}
