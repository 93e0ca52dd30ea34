using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>The callers that wait for the bucket.</content>
public ref partial struct BucketRef<TState>
{
    /// <summary>
    /// The waiting callers, the reservations and the prefetched permits; null when there are none. The bucket's owner stores it next to the state.
    /// </summary>
    internal readonly Waiting<TState>? Waiting => _waiting is { IsEmpty: false } ? _waiting : null;

    /// <summary>The number of callers that have permits for a later instant, or wait in line for a lease.</summary>
    internal readonly int WaitingCount =>
        (_waiting?.Detached?.Count ?? 0) + (_waiting?.Reservations?.CountAfter(Now) ?? 0) + (_waiting?.Line?.Count ?? 0);

    /// <summary>Takes permits for a caller that waits here; see <see cref="Bucket.Wait"/>.</summary>
    internal BucketWaiter Wait(long permits, long maxWaitTicks)
    {
        var waiter = new BucketWaiter(permits, Ticks.Add(Now, Math.Max(0, maxWaitTicks)));
        var decision = Acquire(permits, maxWaitTicks, waiter);
        waiter.Decision = decision;
        if (IsLeased && maxWaitTicks > 0 && maxWaitTicks >= TicksToTurn && decision.RetryAfterTicks > 0)
        {
            var waiting = _waiting ??= new();
            var line = waiting.Line ??= new();
            line.Join(waiter, ref this);
        }
        else if (!decision.IsAllowed)
        {
            waiter.TryAnswer(new(decision));
        }
        else if (decision.DelayTicks == 0)
        {
            waiter.CompleteAt(decision.Grant.ValidAt);
        }

        return waiter;
    }

    /// <summary>Removes a waiting caller; see <see cref="Bucket.Leave"/>.</summary>
    internal bool Leave(BucketWaiter waiter, CancellationToken cancellationToken)
    {
        _waiting?.CompleteDue(Now);
        var hasLeft = !waiter.Task.IsCompleted
            && (waiter.IsInLine ? _waiting?.Line?.TryLeave(waiter) == true : waiter.TryLeave(Now));
        if (hasLeft)
        {
            waiter.TryCancel(cancellationToken);
            FreeTurn(waiter.Decision.Grant);
            _ = CountsUse && ReturnBeside(waiter.Decision.Grant, isReturned: true);
            if (!waiter.IsInLine && _waiting?.Detached?.Remove(waiter) != true)
            {
                _waiting?.Reservations?.Leave(waiter, ref _state, Limiter, Now);
            }
        }

        ServeLine();
        return hasLeft;
    }

    /// <summary>Serves the waiting callers that are due; see <see cref="Bucket.Serve"/>.</summary>
    internal void Serve()
    {
        if (_waiting is { } waiting)
        {
            waiting.CompleteDue(Now);
            waiting.Line?.Serve(ref this);
            waiting.Line?.RefuseLate(ref this);
        }
    }

    /// <summary>Serves the line after permits were returned or the numbers changed, because leases may be free.</summary>
    internal void ServeLine() => _waiting?.Line?.Serve(ref this);

    /// <summary>Continues under other numbers of the same algorithm; see <see cref="Bucket.ChangeTo"/>.</summary>
    /// <param name="previous">The limiter with the previous numbers.</param>
    /// <param name="onChange">How the bucket's state is carried over.</param>
    internal void CarryOver(ILimiter<TState> previous, OnChange onChange)
    {
        if (onChange == OnChange.Reset)
        {
            _waiting?.ForgetReservations(Now);
            _ledger = null;
        }

        _waiting?.Reservations?.CarryOver(onChange, Now);
        _state = Limiter.CarryOver(_state, previous, onChange, Now);
        ServeLine();
    }

    /// <summary>Whether other callers wait in line, so that a newcomer must not overtake them.</summary>
    private readonly bool IsBehindLine(long permits) => permits > 0 && _waiting?.Line is { Count: > 0 };
}
