using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Buckets;

/// <content>
/// Between its calls, the grain lends the bucket to callers in the same process, which use it without a message. Every use by the grain
/// first ends the loan, under the same lock. No direct caller can therefore take permits while the grain works with the state.
/// </content>
internal sealed partial class DurableBucket : IOwnedBucket
{
    private Bucket? _bucket;

    // The rules that direct callers must have, or the limit if it comes with their calls; null while the grain has the bucket. Only the
    // grain writes this field. It locks this object, because a separate lock would cost each bucket 40 bytes.
    private object? _lentUnder;
    private long _lentUntil;
    private bool _isRenewing;
    private bool _isUsed;

    /// <summary>The bucket; null if there is none at the moment. Only calls of the grain may use this property, which ends the loan.</summary>
    public Bucket? Bucket
    {
        get
        {
            TakeBack();
            return _bucket;
        }

        private set
        {
            TakeBack();
            _bucket = value;
        }
    }

    public long LastRemaining { get; set; }

    /// <summary>Whether no operation of storage runs, which may read the bucket at any time. An earlier record may still be being cleared.</summary>
    public bool IsIdle => (Storage ?? _dropped) is not { IsBusy: true };

    /// <summary>Lends the bucket until the grain next uses it. The bucket must exist.</summary>
    /// <param name="terms">The <see cref="Core.Rules.Rule"/> that applies to the bucket, or its limit if that comes with the calls.</param>
    /// <param name="until">An instant until which the activation is certain to stay in memory.</param>
    public void Lend(object terms, long until)
    {
        lock (this)
        {
            (_lentUnder, _lentUntil, _isRenewing) = (terms, until, false);
        }
    }

    /// <summary>Ends the loan. All direct calls have ended when this method returns.</summary>
    public void TakeBack()
    {
        if (_lentUnder is not null)
        {
            lock (this)
            {
                _lentUnder = null;
            }
        }
    }

    public bool TryEnd(long now, bool isUrgent)
    {
        lock (this)
        {
            // A spent bucket stays if it can, because it refuses without a read, also while calls are shed.
            (var wasUsed, _isUsed) = (_isUsed, false);
            if ((_lentUnder is null && !HasArrived) || !CanLeave(_lentUnder is null ? null : _bucket, now)
                || (!isUrgent && _lentUnder is not null && (wasUsed || _bucket!.Peek(0, now).Remaining == 0)))
            {
                return false;
            }

            _lentUnder = null;
        }

        grain.GrainContext.Scheduler.QueueAction(grain.LeaveMemory);
        return true;
    }

    public Task MoveAsync(SiloAddress silo) => grain.MoveAsync(silo);

    /// <summary>Whether the next activation would find the same bucket.</summary>
    /// <param name="bucket">The bucket; null if it has arrived from another silo, and was not used yet.</param>
    /// <param name="now">The current instant in ticks.</param>
    public bool CanLeave(Bucket? bucket, long now) => !grain.HasMore
        && (bucket is null ? _arrived is { IsPersisted: true, IsStored: true, Own: null } : bucket.IsFresh(now) || Storage?.IsDurable(bucket, now) == true);

    public bool TryAcquire(object terms, long permits, long now, out LimiterDecision decision)
    {
        lock (this)
        {
            decision = default;
            if (Storage is null ? !IsLent(terms, now) : !TryPeek(terms, permits, now, out decision))
            {
                return false;
            }

            decision = Storage is null || decision.IsAllowed ? Take(permits, now) : decision;
            return true;
        }
    }

    public bool TryPeek(object terms, long permits, long now, out LimiterDecision decision)
    {
        decision = default;
        return IsLent(terms, now) && _bucket!.TryPeek(permits, now, mustBeDurable: Storage is not null, out decision);
    }

    public LimiterDecision Take(long permits, long now)
    {
        var decision = permits == 0 && Storage is not null ? _bucket!.Peek(0, now) : _bucket!.Acquire(permits, now);
        if (decision.Grant.Permits == 0)
        {
            return decision;
        }

        // The activation may now have to stay for longer, and the grain must set its timer to write the exact state later.
        var mustRenew = Ticks.Add(now, Math.Min(decision.ResetAfterTicks, Storage is null ? ActivationHold.Longest : ActivationHold.OfStored)) > _lentUntil
            || (Storage is not null && (!Storage.IsDirty || decision.Remaining == 0));
        (_isUsed, LastRemaining) = (true, decision.Remaining);
        Storage?.Touch(now, decision.Grant.Permits);
        if (mustRenew && !_isRenewing)
        {
            _isRenewing = true;
            grain.Renew();
        }

        return decision;
    }

    private bool IsLent(object terms, long now) =>
        now <= _lentUntil && (ReferenceEquals(_lentUnder, terms) || (terms is LimiterSpec && terms.Equals(_lentUnder)));
}
