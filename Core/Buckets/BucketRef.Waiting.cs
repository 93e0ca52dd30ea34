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
    internal readonly int WaitingCount => _waiting is not { } waiting ? 0
        : Math.Max(waiting.Detached?.Count ?? 0, waiting.Bookings?.Count ?? 0)
            + (waiting.Reservations?.CountAfter(Now) ?? 0) + (waiting.Line?.Count ?? 0);

    private readonly bool HasBookings => _waiting?.Bookings is not null;

    private readonly long BookedPermits => _waiting?.Bookings?.PermitsBefore(Ticks.Never) ?? 0;

    private readonly BookingCalendar<TState> Calendar => new(ref _state, _shared, _waiting, Now);

    /// <summary>Takes permits for the first instant with room after a delay. A balance or a lease is taken now.</summary>
    internal LimiterDecision Book(long permits, long notBeforeTicks, long maxWaitTicks) =>
        CountsUse || Limiter is LeakyQueue ? Book(permits, notBeforeTicks, maxWaitTicks, waiter: null) : Acquire(permits);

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
            if (_waiting?.Detached?.Remove(waiter) == true)
            {
                _waiting.Bookings?.Return(Booking<TState>.Of(waiter.Decision.Grant with { ValidAt = waiter.DueAt }, Limiter));
            }
            else if (!waiter.IsInLine)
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
        _waiting?.Bookings?.ForgetMembers();
        _state = Limiter.CarryOver(_state, previous, onChange, Now);
        ServeLine();
    }

    private readonly LimiterDecision PeekInCalendar(long permits, long notBeforeTicks, long maxWaitTicks)
    {
        if (permits == 0)
        {
            return Calendar.Show();
        }

        if (Pause?.Until > Now && PeekAtTurn(permits, maxWaitTicks) is { IsAllowed: false } paused)
        {
            return paused;
        }

        return Calendar.Peek(permits, Math.Max(notBeforeTicks, TicksToTurn), maxWaitTicks);
    }

    private LimiterDecision Book(long permits, long notBeforeTicks, long maxWaitTicks, GrantWaiter? waiter)
    {
        var decision = PeekInCalendar(permits, notBeforeTicks, maxWaitTicks);
        if (permits == 0 || !decision.IsAllowed)
        {
            Calendar.NoteRefusal(permits);
            return decision;
        }

        // After a pause, callers go in turn. One that needs a later instant keeps nobody back.
        if (Pause is { } pause && maxWaitTicks > 0 && decision.DelayTicks <= TicksToTurn + pause.IntervalTicks)
        {
            _ledger!.Pause = pause.After(decision.Grant);
        }

        var waitsHere = waiter is not null && decision.DelayTicks > 0;
        if (waitsHere || !Calendar.TryTake(decision))
        {
            _waiting ??= new();
            _waiting.Book(decision, Limiter, waiter, Now);
        }

        _waiting?.Reservations?.ForgetBefore();
        return CountInResting(decision);
    }

    /// <summary>Prepares a level for a settlement or a refund.</summary>
    /// <remarks>Reservations are paid ahead, so the level cannot tell when the bucket is full, or how much it owes.</remarks>
    private readonly void BookReservations()
    {
        if (CountsInLevel)
        {
            _waiting?.BookReservations(ref _state, Limiter, Now);
        }
    }

    /// <summary>A whole reservation comes back exactly, and the callers behind it move up.</summary>
    private readonly void PrepareReturn(in Grant unused)
    {
        var isReservation = unused.ValidAt > Now && _waiting?.Reservations?.Contains(unused) == true;
        if (!isReservation)
        {
            BookReservations();
        }
    }

    private readonly bool IsBooked(in Grant grant) =>
        grant.ValidAt > Now
        && _waiting?.Bookings?.Contains(Booking<TState>.Of(grant, Limiter)) == true
        && _waiting.Reservations?.Contains(grant) != true;

    /// <summary>Whether other callers wait in line, so that a newcomer must not overtake them.</summary>
    private readonly bool IsBehindLine(long permits) => permits > 0 && _waiting?.Line is { Count: > 0 };
}
