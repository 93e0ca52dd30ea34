using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Continues a bucket that was stored at a later instant than the clock shows now, because the clock was set back meanwhile.</summary>
/// <remarks>
/// Levels, lockouts and pauses are durations, so they go on as if no time had passed. Windows, holds and receipts end at instants, which stay. Only a
/// window that lies more than its own length ahead is moved to the present, because it would block its key for that long.
/// </remarks>
internal static class ClockSetBack
{
    /// <summary>Whether a write lies further in the future than the clocks of silos differ.</summary>
    public static bool HasHappened(long writtenAt, long now) => writtenAt - now >= Ticks.PerSecond;

    /// <summary>Returns the bucket to use. Leases stay as they are, because their holders know their ends.</summary>
    public static Bucket Continue(Bucket stored, long writtenAt, long now)
    {
        if (stored.IsLeased)
        {
            return stored;
        }

        var (ids, resting) = (stored.Ids, new RestingLimits());
        foreach (var limit in stored.Resting?.All ?? [])
        {
            resting.Add(limit with { Bucket = Move(limit.Bucket, writtenAt, now) ?? limit.Bucket, Since = Math.Min(limit.Since, now) });
        }

        var moved = Move(stored.CopyState(), writtenAt, now);
        var bucket = moved ?? stored.CopyState();
        var pause = stored.Pause is { } paused && paused.Until - writtenAt is > 0 and var left ? paused with { Until = now + left, NextAt = now + left } : null;
        bucket.Ledger = Ledger.Of(ids is null ? null : Move(ids, moved is null ? now : writtenAt, now), resting, pause);
        bucket.KeepLog(UseLog.Of(bucket.Used(now), now));
        return bucket;
    }

    /// <returns>The state in the present; null if it can wait for the clock.</returns>
    private static Bucket? Move(Bucket stored, long writtenAt, long now)
    {
        var (spec, setBack) = (stored.Spec, writtenAt - now);
        if (spec.HasLockout)
        {
            var lockout = KeyLockout.Read(stored.Save(), out var saved).At(writtenAt);
            var (inner, innerAt) = (Bucket.Restore(LockoutChange.WithoutLockout(spec), saved), lockout.InnerTime(writtenAt));
            lockout = lockout.Holds(writtenAt) ? lockout with { Since = lockout.Since - setBack, Until = lockout.Until - setBack } : lockout;
            return Bucket.Restore(spec, lockout.Write((Move(inner, innerAt, innerAt - setBack) ?? inner).Save()));
        }

        return stored.Earlier(setBack) ?? (setBack > spec.RefillTicks || spec is QueueSpec ? Rebuild(stored, writtenAt, now) : null);
    }

    /// <summary>Returns a new bucket that lacks as many permits, and has the same billing day.</summary>
    private static Bucket Rebuild(Bucket stored, long writtenAt, long now)
    {
        var spec = stored is Bucket<BillingWindowState> { State: { GuessedAt: null, Cycle: var cycle } } ? cycle.ApplyTo(stored.Spec) : stored.Spec;
        var (limit, missing) = (stored.Peek(0, writtenAt).Limit, stored.Run(new MissingOp(), writtenAt));
        var bucket = Bucket.CreateWith(spec, limit - missing, now);
        bucket.Run(new ChargeOp(Math.Max(0, missing - limit)), now);
        return bucket;
    }

    /// <summary>Keeps expired requests from delaying the end of new ones, and dates grants up to an instant back to the present.</summary>
    private static RememberedIds Move(RememberedIds ids, long grantsUntil, long now)
    {
        var moved = new RememberedIds(Math.Min(ids.ExpiredUntil, now));
        foreach (var entry in ids.All)
        {
            moved.Set(entry switch
            {
                RequestEntry request => Move(request, grantsUntil, now),

                // A refund must not seem to be later than the next request with its id.
                ReceiptEntry { Kind: ReceiptKind.Refund } refund when refund.Effect.At > now && refund.Effect.At <= grantsUntil =>
                    refund with { Effect = refund.Effect with { At = now } },
                _ => entry,
            });
        }

        return moved;
    }

    private static RequestEntry Move(RequestEntry request, long grantsUntil, long now)
    {
        var (grant, early) = (request.Grant, request.State == RequestState.Expired ? Math.Max(0, request.EndsAt - now) : 0);
        return request with
        {
            Grant = grant.ValidAt > now && grant.ValidAt <= grantsUntil ? grant with { ValidAt = now } : grant,
            EndsAt = request.EndsAt - early,
            GraceTicks = Ticks.Add(request.GraceTicks, early),
        };
    }
}
