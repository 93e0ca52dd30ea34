using Throttle.Core;
using Throttle.Core.Failures;

namespace Throttle.Tests.Server.Remote;

/// <summary>A server's throttle that counts waiting requests, and whose returns can be held back or fail.</summary>
internal sealed class WatchedThrottle(IThrottle inner) : DelegatingThrottle
{
    private readonly TaskCompletionSource _confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile int _asked;

    /// <summary>Completes with the first return that succeeds.</summary>
    public Task Confirmed => _confirmed.Task;

    public int Asked => _asked;

    /// <summary>The answer to the latest request.</summary>
    public Task Latest { get; private set; } = Task.CompletedTask;

    public Task ReturnsGoOn { get; set; } = Task.CompletedTask;

    public Action? AfterAsking { get; set; }

    /// <summary>Whether the next request keeps its permits and gets no answer, as if the server crashed during its wait.</summary>
    public bool LosesNextAnswer { get; set; }

    public bool TakesPermitsBack { get; set; } = true;

    /// <summary>The number of further returns that fail without effect.</summary>
    public int LostReturns { get; set; }

    public bool ConfirmsReturns { get; set; } = true;

    protected override IThrottle Inner => inner;

    /// <summary>Returns when so many requests have their answers or their timers.</summary>
    public Task UntilAskedAsync(int times) => Eventually.IsTrueAsync(() => _asked == times, $"the client has asked {times} times");

    public override ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default)
    {
        var asking = LosesNextAnswer
            ? LoseAnswerAsync(request, cancellationToken)
            : inner.AcquireAsync(request, cancellationToken).AsTask();
        Latest = asking;
        Interlocked.Increment(ref _asked);
        AfterAsking?.Invoke();
        return new(asking);
    }

    public override async ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default)
    {
        await ReturnsGoOn;
        var hasEffect = TakesPermitsBack && LostReturns-- <= 0;
        var isReturned = hasEffect && await inner.ReturnAsync(decision, cancellationToken);
        if (!hasEffect || !ConfirmsReturns)
        {
            throw new FailureException(Failure.Of(FailureReason.NoAnswer));
        }

        _confirmed.TrySetResult();
        return isReturned;
    }

    private async Task<Decision> LoseAnswerAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        LosesNextAnswer = false;
        await inner.ReserveAsync(request, cancellationToken);
        return await new TaskCompletionSource<Decision>().Task.WaitAsync(cancellationToken);
    }
}
