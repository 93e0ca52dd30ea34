using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <content>Permits that clients take ahead, so that they can answer without a call.</content>
public ref partial struct BucketRef<TState>
{
    /// <summary>Runs a <see cref="PrefetchOp"/>.</summary>
    /// <remarks>
    /// All clients together hold at most half of the limit, and for at most half of the time in which the bucket refills. If the bucket is
    /// lost, an empty one can therefore take its place: what refills until the permits expire, and the permits, fit into one bucket.
    /// </remarks>
    internal PrefetchResult Prefetch(PrefetchOp op)
    {
        var life = Math.Min(Limits.MaxPrefetchTicks, Limiter.PrefetchTicks(_state, Now));
        var waiting = _waiting ?? new();
        var prefetched = waiting.Prefetched ?? new();
        var (known, expiresAt) = prefetched.Remove(op.Client);
        var kept = Math.Min(op.Held, known);
        if (Math.Min(op.Returned, known - kept) is > 0 and var returned)
        {
            Return(new Grant(returned, Now));
        }

        // While callers wait or the bucket pauses, nothing is granted, and earlier permits are not renewed.
        var isWaitedFor = waiting.Reservations?.HasAny(Now) == true || HasBookings || TicksToTurn > 0;
        expiresAt = isWaitedFor ? expiresAt : Ticks.Add(Now, life);

        // A client gets half of what is free. So several clients end up with equal shares, and something is left for other callers.
        var free = Math.Min(Limiter.Peek(_state, 0, Now).Remaining, (Limiter.Limit / 2) - prefetched.Total - kept);

        // A resting quota would count permits that nobody has asked for.
        var isPossible = !isWaitedFor && !prefetched.IsFull && life >= Limits.MinPrefetchTicks && _ledger?.Resting is not { HasQuotas: true };
        var wanted = isPossible ? Math.Min(op.Wanted, (kept + free + 1) / 2) : 0;
        var decision = CountInResting(Limiter.Acquire(ref _state, Math.Max(0, wanted - kept), Now));
        if (kept + decision.Grant.Permits is > 0 and var held)
        {
            prefetched.Add(op.Client, held, expiresAt);
            (_waiting, waiting.Prefetched) = (waiting, prefetched);
        }

        return new(decision, kept, Math.Max(0, expiresAt - Now), Peek(1).RetryAfterTicks);
    }
}
