using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Client.Buckets;

/// <summary>Buckets that are grains of a cluster, as the engine sees them. The <see cref="Dispatcher"/> reaches them.</summary>
/// <param name="dispatcher">Asks the buckets.</param>
/// <param name="grainCalls">Makes the calls of waiting callers and of work queues.</param>
/// <param name="timeout">The longest wait for an answer.</param>
/// <param name="time">The time provider for waits in this process.</param>
/// <param name="clock">The clock of the engine, which shows the same time.</param>
internal sealed partial class ClusterBuckets(Dispatcher dispatcher, GrainCalls grainCalls, TimeSpan timeout, TimeProvider time, MonotonicClock clock) : IBuckets
{
    // Bounds the memory and the messages that an outage causes.
    private const int MaxRepeating = 10_000;

    private readonly Dispatcher _dispatcher = dispatcher;
    private readonly GrainCalls _calls = grainCalls;
    private readonly TimeSpan _timeout = timeout;
    private readonly TimeProvider _time = time;
    private readonly MonotonicClock _clock = clock;
    private int _waiterCount;
    private int _repeating;

    /// <summary>The number of callers of this process that wait in a queue.</summary>
    public int WaiterCount => Volatile.Read(ref _waiterCount);

    public bool TryAcquire(in BucketCall call, out LimiterDecision decision) => _dispatcher.TryAcquire(call, _clock, out decision, out _, out _);

    public ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        if (Dispatcher.TryAnswerWithoutBucket(call, _clock, out var decision))
        {
            return new(new Answer<LimiterDecision>(decision));
        }

        if (maxWaitTicks > 0 && call.Permits > 0 && (call.KeepsLimit || call.Rule.Limit is not CreditsSpec) && (waitUntilDue || call.Rule.Limit is ConcurrencySpec))
        {
            return new(WaitUntilDueAsync(call, maxWaitTicks, cancellationToken));
        }

        var asking = _dispatcher.AskAsync(new BucketAsk(_dispatcher.Grains.Find(call), call) { MaxWaitTicks = maxWaitTicks });
        return cancellationToken.CanBeCanceled ? CancellablyAsync(call, asking.AsTask(), cancellationToken) : asking;
    }

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
        !call.IsToResting && !call.Rule.Limit.HasBuckets ? new(new Answer<TResult>(Bucket.Create(call.Rule.Limit, _clock.Now).Run(op, _clock.Now)))
        : op is WithdrawOp ? RunUntilAnsweredAsync(call, op)
        : _dispatcher.RunAsync(call, op, cancellationToken);

    /// <summary>Runs a repeatable operation. After a failure it continues in the background, for longer than a lost owner needs to be replaced.</summary>
    private async ValueTask<Answer<TResult>> RunUntilAnsweredAsync<TResult>(BucketCall call, IBucketOp<TResult> op)
    {
        var answer = await _dispatcher.RunAsync(call, op, CancellationToken.None).ConfigureAwait(false);
        if (answer.Error is { Reason: not FailureReason.Upgrading } && call.Rule.IsPersisted())
        {
            RepeatAsync().Ignore();
        }

        return answer;

        async Task RepeatAsync()
        {
            try
            {
                var isOpen = Interlocked.Increment(ref _repeating) <= MaxRepeating;
                for (var seconds = 1; isOpen && seconds <= 16; seconds *= 2)
                {
                    await Task.Delay(TimeSpan.FromSeconds(seconds), _calls.Time, CancellationToken.None).ConfigureAwait(false);
                    isOpen = await _calls.MayRepeatAsync(1, CancellationToken.None).ConfigureAwait(false)
                        && (await _dispatcher.RunAsync(call, op, CancellationToken.None).ConfigureAwait(false)).Error is not null;
                }
            }
            finally
            {
                Interlocked.Decrement(ref _repeating);
            }
        }
    }

    private async ValueTask<Answer<LimiterDecision>> CancellablyAsync(BucketCall call, Task<Answer<LimiterDecision>> asking, CancellationToken cancellationToken)
    {
        await CancellablyAsync(asking, ReturnAsync, cancellationToken).ConfigureAwait(false);
        return await asking.ConfigureAwait(false);

        async Task ReturnAsync()
        {
            if (await asking.ConfigureAwait(false) is { Value: { Grant.Permits: > 0 } granted })
            {
                await RunAsync(call, ReturnOp.Of(granted), CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Lets a cancelled caller go. The call itself is not cancelled, because its result would then be unknown. The caller waits briefly for
    /// the result. Any permits taken are given back as soon as the result is known.
    /// </summary>
    private async Task CancellablyAsync(Task asking, Func<Task> giveBack, CancellationToken cancellationToken)
    {
        await asking.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!asking.IsCompleted)
        {
            await ReturnAsync().WaitAsync(_timeout / 8, _calls.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new OperationCanceledException(cancellationToken);
        }

        await asking.ConfigureAwait(false);

        async Task ReturnAsync()
        {
            await asking.ConfigureAwait(false);
            await giveBack().ConfigureAwait(false);
        }
    }
}
