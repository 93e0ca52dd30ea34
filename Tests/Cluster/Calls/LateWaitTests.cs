using Microsoft.Extensions.DependencyInjection;
using Throttle.Client.Buckets;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Calls;

/// <summary>A bucket grants the permits of a caller that would wait, but the answer is late. The caller then asks again.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LateWaitTests : IAsyncLifetime
{
    private readonly TaskCompletionSource _mayAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ThrottleCluster _cluster = null!;
    private int _lateAnswers;
    private int _answers;
    private Task? _beforeNextWait;
    private volatile bool _isOverloaded;

    private IServiceProvider Services => _cluster.Silos[0].ServiceProvider;

    private SkippingClock Timeouts => _cluster.Setup.SiloTimeouts;

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Silos = 1,
        Rules =
        [
            LimitBy.FixedWindow("open", 100, "1d", "open"),
            LimitBy.FixedWindow("closed", 100, "1d", "closed") with { OnError = OnError.Deny },
            LimitBy.TokenBucket("slow", 100, "100/h", "slow"),
            LimitBy.Concurrency("jobs", 100, "10m", "jobs"),
        ],
        Services = services => new CallFilter(InvokeAsync).AddTo(services),
        Silo = silo => silo.OutlastSkips(),
    });

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData("open")]
    [InlineData("closed")]
    [InlineData("jobs")]
    public async Task Wait_WhoseSecondCallIsAnswered_PaysOnce(string rule)
    {
        var asking = await AskAsync(rule, lateAnswers: 1, CancellationToken.None);

        Timeouts.Skip(2 * Patience.OfCall);

        Assert.Null((await Timeouts.SkipUntilAsync(asking)).Error);
        Assert.Equal(70, await AnswerAndReadAsync(rule));
    }

    [Theory]
    [InlineData("open", 70)]
    [InlineData("closed", 100)]
    [InlineData("jobs", 100)]
    public async Task Wait_WithoutAnyAnswer_PaysOnlyAQuotaThatFailsOpen(string rule, long remaining)
    {
        var asking = await AskAsync(rule, lateAnswers: 2, CancellationToken.None);

        Timeouts.Skip(2 * Patience.OfCall);
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _answers) == 2, "the second call has its permits");
        Timeouts.Skip(2 * Patience.OfCall);

        Assert.NotNull((await Timeouts.SkipUntilAsync(asking)).Error);
        Assert.Equal(remaining, await AnswerAndReadAsync(rule));
    }

    [Theory]
    [InlineData("open")]
    [InlineData("jobs")]
    public async Task Wait_ThatIsCancelled_PaysNothing(string rule)
    {
        using var cancel = new CancellationTokenSource();
        var asking = await AskAsync(rule, lateAnswers: int.MaxValue, cancel.Token);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Timeouts.SkipUntilAsync(asking));
        Assert.Equal(100, await AnswerAndReadAsync(rule));
    }

    [Fact]
    public async Task Wait_WhoseTwoCallsBringOneGrant_KeepsIt()
    {
        var throttle = Services.GetRequiredService<IThrottle>();
        await throttle.AcquireAsync(new([("slow", "1")], 100));
        var mayArrive = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _beforeNextWait = mayArrive.Task;
        var asking = throttle.AcquireAsync(new([("slow", "1")], 50, MaxWait: TimeSpan.FromHours(1))).AsTask();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _beforeNextWait) is null, "the first call is held up");
        Timeouts.Skip(2 * Patience.OfCall);
        await Eventually.IsTrueAsync(() => _cluster.Calls.HeldInBuckets == 1, "the second call waits");
        mayArrive.SetResult();
        await Eventually.IsTrueAsync(() => _cluster.Calls.HeldInBuckets == 2, "both calls wait");

        _cluster.Time.Advance(TimeSpan.FromMinutes(30));

        Assert.True((await asking).IsAllowed);
        Assert.Equal(0, await AnswerAndReadAsync("slow"));
    }

    [Fact]
    public async Task Lease_WhoseEndFails_IsEndedLater()
    {
        var lease = await Services.GetRequiredService<IThrottle>().LeaseAsync([("jobs", "1")]);
        _isOverloaded = true;
        await lease.DisposeAsync();

        _isOverloaded = false;

        await Timeouts.SkipUntilAsync(Eventually.IsTrueAsync(async () => await ReadAsync("jobs") == 100, "the lease has ended"));
    }

    /// <summary>Returns when the first call has its permits, and the wait is over. Later grants have another instant.</summary>
    private async Task<Task<Decision>> AskAsync(string rule, int lateAnswers, CancellationToken cancellationToken)
    {
        _lateAnswers = lateAnswers;
        var request = new ThrottleRequest([(rule, "1")], 30, MaxWait: TimeSpan.FromSeconds(1));
        var asking = Services.GetRequiredService<IThrottle>().AcquireAsync(request, cancellationToken).AsTask();
        await Eventually.IsTrueAsync(() => Volatile.Read(ref _answers) == 1, "the first call has its permits");
        _cluster.Time.Advance(request.MaxWait);
        return asking;
    }

    private async Task<long> AnswerAndReadAsync(string rule)
    {
        _mayAnswer.SetResult();
        await Services.GetRequiredService<PendingReturns>().StopAsync(CancellationToken.None);
        return await ReadAsync(rule);
    }

    private async Task<long> ReadAsync(string rule) => (await _cluster.Throttle.InspectAsync(rule, "1"))!.Value.Limiter.Remaining;

    private async Task InvokeAsync(IOutgoingGrainCallContext call)
    {
        if (_isOverloaded && call.MethodName is nameof(IBucketGrain.RunAsync))
        {
            throw new LimitExceededException("The bucket has too many calls.");
        }

        if (call.MethodName is nameof(IBucketGrain.WaitAsync) && Interlocked.Exchange(ref _beforeNextWait, null) is { } delay)
        {
            await delay;
        }

        await call.Invoke();
        if (call.MethodName is nameof(IBucketGrain.WaitAsync) && Interlocked.Increment(ref _answers) <= _lateAnswers)
        {
            await _mayAnswer.Task;
        }
    }
}
