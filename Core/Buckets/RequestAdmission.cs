using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Answers a call with an id. A new request takes permits, and a repeat gets those of its request.</summary>
internal static class RequestAdmission
{
    /// <summary>Runs an <see cref="AcquireOnceOp"/>.</summary>
    public static OnceAnswer Answer<TState>(ref BucketRef<TState> bucket, AcquireOnceOp op)
        where TState : struct
    {
        var request = op.Request;
        if (FindRepeated(ref bucket, request) is { } known)
        {
            return Repeat(ref bucket, known, op);
        }

        if (bucket.IsBarred(request.Id, request.Call))
        {
            return new(OnceOutcome.Late, bucket.Peek(0));
        }

        if (op.PassOn == PassOn.Always)
        {
            return Pass(ref bucket, op, bucket.Peek(op.Permits));
        }

        var decision = op switch
        {
            { Given: { } given } => Again(ref bucket, given),
            { NotBeforeTicks: { } notBefore } => bucket.Book(op.Permits, notBefore, op.MaxWaitTicks),
            _ => bucket.Acquire(op.Permits, op.MaxWaitTicks),
        };
        var isPaused = bucket.Pause?.Until > bucket.Now;
        if (op.PassOn == PassOn.IfLacking && decision.Lacks(op.Permits) && !isPaused)
        {
            return Pass(ref bucket, op, decision);
        }

        if (decision.IsAllowed && (request.Units > 0 || request.IsHold))
        {
            bucket.RememberGranted(Open(ref bucket, request, decision, decision.DelayTicks));
        }

        return new(OnceOutcome.New, decision) { Secret = request.Secret };
    }

    /// <summary>Whether <see cref="Answer"/> would add a request.</summary>
    public static bool WouldRemember<TState>(in BucketRef<TState> bucket, AcquireOnceOp op)
        where TState : struct
    {
        var isLook = op.Request is { Units: 0, IsHold: false };
        if (isLook || bucket.FindRequest(op.Request.Id) is not null)
        {
            return false;
        }

        return op.PassOn != PassOn.Never || op.Given is not null || bucket.Peek(op.Permits, op.MaxWaitTicks).IsAllowed;
    }

    /// <summary>Finds the request that a message repeats. The copy of a call's own message also repeats an expired request.</summary>
    private static RequestEntry? FindRepeated<TState>(ref BucketRef<TState> bucket, RequestNote note)
        where TState : struct
    {
        if (bucket.FindRequest(note.Id, note.Call) is not { } own)
        {
            return null;
        }

        var isLateCopy = own is { State: RequestState.Expired, ReturnsAtEnd: false } && own.Calls.Contains(note.Call);
        return isLateCopy && own.Secret != default ? own : bucket.FindKnown(note.Id);
    }

    /// <summary>The life of a request begins when its caller goes.</summary>
    private static RequestEntry Open<TState>(
        ref BucketRef<TState> bucket, RequestNote request, in LimiterDecision decision, long delayTicks)
        where TState : struct
    {
        var goesAt = Ticks.Add(bucket.Now, delayTicks);
        var usualGraceTicks = bucket.IsBalance || bucket.IsLeased ? RequestId.MaxLifetime.Ticks : 0;
        return new(request.Id, Ticks.Add(goesAt, request.LifeTicks))
        {
            Content = request.Content,
            Units = request.Units,
            Secret = request.Secret,
            Calls = new(request.Call),
            Grant = decision.Grant,

            // A level takes permits back at any time.
            CountsUntil = bucket.HasLevel ? Ticks.Never : Ticks.Add(bucket.Now, decision.ResetAfterTicks),
            GraceTicks = request.IsHold ? Ticks.PerDay : usualGraceTicks,
            ReturnsAtEnd = request.ReturnsAtEnd,
            IsHold = request.IsHold,
            IsOfBalance = bucket.IsBalance,
        };
    }

    /// <summary>Leaves a new request to the overflow.</summary>
    private static OnceAnswer Pass<TState>(ref BucketRef<TState> bucket, AcquireOnceOp op, in LimiterDecision own)
        where TState : struct
    {
        var request = Open(ref bucket, op.Request, bucket.Peek(0), op.NotBeforeTicks ?? 0);
        bucket.RememberGranted(request with { IsPassedOn = true });
        return new(OnceOutcome.New, own.AsRefusal(bucket.Peek(0))) { Secret = op.Request.Secret, IsPassedOn = true };
    }

    private static OnceAnswer Repeat<TState>(ref BucketRef<TState> bucket, RequestEntry known, AcquireOnceOp op)
        where TState : struct
    {
        var request = op.Request;
        if (known.Content != request.Content || known.Units != request.Units)
        {
            return new(OnceOutcome.OtherRequest, bucket.Peek(0));
        }

        // An overtaken call may have been withdrawn already. If its caller still waits, it asks again under a new number.
        var isUnlisted = known is { State: RequestState.Open, Calls.AreUnknown: false } && !known.Calls.Contains(request.Call);
        if (isUnlisted && op.IsWithdrawable && known.Calls.IsPast(request.Call))
        {
            return new(OnceOutcome.Late, bucket.Peek(0));
        }

        if (bucket.IsLeased && NeedsPlace(known, op))
        {
            if (new RenewOp(known.Grant.LeaseId).Run(ref bucket) is not { } endsAt)
            {
                return ReplaceLease(ref bucket, known, op);
            }

            known = ShareLease(ref bucket, known, endsAt, op.Given);
        }

        if (isUnlisted)
        {
            var calls = op.IsWithdrawable ? known.Calls.With(request.Call) : known.Calls with { Holding = [] };
            bucket.Remember(known with { Calls = calls });
        }

        // If an edit has removed the overflow since, the request stays paid.
        var decision = known.IsPassedOn && op.PassOn != PassOn.Never
            ? bucket.Peek(op.Permits).AsRefusal(bucket.Peek(0))
            : Again(ref bucket, known.Grant);
        return new(OnceOutcome.Repeated, decision) { Secret = known.Secret, IsPassedOn = known.IsPassedOn };
    }

    /// <summary>Whether the repeat needs a lease that is held. The copy of a message does not, because nobody runs on it.</summary>
    private static bool NeedsPlace(RequestEntry known, AcquireOnceOp op)
    {
        if (known.Grant.LeaseId == default || !op.IsWithdrawable)
        {
            return false;
        }

        var isCopy = known.Calls.Contains(op.Request.Call) || known.Calls.IsPast(op.Request.Call);
        return op.Given is { } given ? given.LeaseId != known.Grant.LeaseId : !isCopy;
    }

    /// <summary>Lets a repeat use the renewed lease of its request. If it has waited in line for another one, that goes back.</summary>
    private static RequestEntry ShareLease<TState>(ref BucketRef<TState> bucket, RequestEntry known, long endsAt, Grant? surplus)
        where TState : struct
    {
        if (surplus is { } lease)
        {
            bucket.Return(lease, isOfBalance: false);
        }

        var renewed = known with { Grant = known.Grant with { ExpiresAt = endsAt } };
        bucket.Remember(renewed);
        return renewed;
    }

    /// <summary>Gives a repeat a new lease, because that of its request has ended.</summary>
    private static OnceAnswer ReplaceLease<TState>(ref BucketRef<TState> bucket, RequestEntry known, AcquireOnceOp op)
        where TState : struct
    {
        var decision = op.Given is { } given ? Again(ref bucket, given) : bucket.Acquire(op.Permits, 0);
        if (!decision.IsAllowed)
        {
            return new(OnceOutcome.New, decision);
        }

        bucket.RememberGranted(known with { Grant = decision.Grant, Calls = new(op.Request.Call) });
        return new(OnceOutcome.Repeated, decision) { Secret = known.Secret };
    }

    /// <summary>Returns the answer to a request that already has its permits.</summary>
    private static LimiterDecision Again<TState>(ref BucketRef<TState> bucket, in Grant grant)
        where TState : struct
    {
        // After the clock was set back, the bucket has seen a later instant than the present one. Under a pause, that one is yet to come.
        var present = bucket.Peek(0);
        var now = bucket.Pause is null ? Math.Max(bucket.Now, present.Grant.ValidAt) : bucket.Now;
        var delay = Math.Max(0, grant.ValidAt - now);
        return LimiterDecision.Allowed(present.Limit, present.Remaining, delay, present.ResetAfterTicks, grant);
    }
}
