using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>
/// A paused bucket. It reserves nothing during the pause, because the request's other rules would count their permits long before the call. Afterwards,
/// the limiter is asked as if each caller came at its turn, so permits count at the instant of their use.
/// </content>
public ref partial struct BucketRef<TState>
{
    internal readonly Pause? Pause => _ledger?.Pause;

    /// <summary>The time until the next caller has its turn; 0 if no pause holds it back.</summary>
    private readonly long TicksToTurn => Math.Max(0, (Pause?.NextAt ?? 0) - Now);

    /// <summary>Runs a <see cref="PauseOp"/>.</summary>
    internal LimiterDecision PauseFor(PauseOp op)
    {
        var until = Ticks.Add(Now, Math.Min(op.Ticks, Pause.LongestTicks));
        if (op.Ticks > 0 && until > (Pause?.Until ?? 0))
        {
            (_ledger ??= new()).Pause = new(until, Math.Max(until, Pause?.NextAt ?? 0), op.IntervalTicks);
        }

        var present = Peek(0);

        // The grant tells the bucket's time. After a pause, the limiter itself has seen the later instants of the callers' turns.
        present = present.With(new Grant(0, Now));
        return Pause?.Until - Now is > 0 and var left ? LimiterDecision.Refused(present.Limit, present.Remaining, left, present.ResetAfterTicks) : present;
    }

    /// <summary>Takes a lease for the first caller in line.</summary>
    internal readonly LimiterDecision AcquireInLine(long permits) => TicksToTurn > 0 ? PeekAtTurn(permits, 0) : Limiter.Acquire(ref _state, permits, Now);

    /// <summary>Whether the pause has a say about a call. Callers that do not wait pass as soon as nobody is ahead of them.</summary>
    private readonly bool IsHeldBack(long permits, long maxWaitTicks) => permits > 0 && Pause is not null && (maxWaitTicks > 0 || TicksToTurn > 0);

    private readonly LimiterDecision PeekAtTurn(long permits, long maxWaitTicks)
    {
        var left = TicksToTurn;
        var then = Limiter.Peek(_state, permits, Now + left, Math.Max(0, maxWaitTicks - left));
        if (then.NeverFits || left == 0)
        {
            return then;
        }

        // A lease cannot be reserved, so its caller waits in line. Stored work accepts any wait, and has nobody who could ask again.
        var wait = Ticks.Add(left, then.IsAllowed ? then.DelayTicks : then.RetryAfterTicks);
        var (canWait, paused) = (then.IsAllowed && wait <= maxWaitTicks && !IsLeased, Pause!.Until - Now);
        if (canWait && (paused <= 0 || (Limiter is LeakyQueue && maxWaitTicks == Ticks.Never)))
        {
            return LimiterDecision.Allowed(then.Limit, then.Remaining, wait, Ticks.Add(left, then.ResetAfterTicks), then.Grant);
        }

        var present = Limiter.Peek(_state, 0, Now);
        var refusal = LimiterDecision.Refused(present.Limit, present.Remaining, canWait ? paused : wait, present.ResetAfterTicks);
        return refusal.WithNextPermitAfter(IsLeased ? left : 0) with { IsPaused = paused > 0 };
    }

    private LimiterDecision AcquireAtTurn(long permits, long maxWaitTicks, GrantWaiter? waiter)
    {
        // A refusal must not move the limiter to a later instant.
        var (decision, left) = (PeekAtTurn(permits, maxWaitTicks), TicksToTurn);
        if (!decision.IsAllowed)
        {
            return decision;
        }

        var before = Limiter.Copy(_state);
        decision = decision.With(Limiter.Acquire(ref _state, permits, Now + left, maxWaitTicks - left).Grant);
        _ledger!.Pause = Pause!.After(decision.Grant);
        _waiting?.Reservations?.ForgetBefore();
        if (decision.DelayTicks > 0)
        {
            var reservations = (_waiting ??= new()).Reservations ?? new();
            reservations.AddFixed(decision.Grant, before, waiter);
            _waiting.Reservations = reservations;
        }

        return decision;
    }

    private readonly void FreeTurn(in Grant grant) => _ledger?.Pause = Pause?.Without(grant);
}
