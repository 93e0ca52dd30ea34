using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Answers callers in the same process from the bucket, without a message. They lock this object, and so does the owner during its turns. Any
/// thread may call it.
/// </summary>
internal sealed class DirectCalls(BucketOwner owner) : OwnedBucket
{
    // The rule that callers must have, or the limit if it comes with their calls; null unless the owner's state is Direct. The other fields are
    // copies, so that a call reads no further object.
    private object? _terms;
    private Bucket? _bucket;
    private BucketStorage? _storage;
    private long _until;
    private long _remaining;
    private long _cost = 1;
    private bool _isUsed;
    private bool _isPresumed;
    private bool _hasArray;

    public IActivation Activation => owner.Activation;

    public override bool IsAsleep => false;

    public override string? Caller => owner.Key.Followed.Caller;

    public override long OverridesAt => owner.Durable.OverridesAt;

    public override long LastRemaining => _remaining;

    public override long ContentBytes => Math.Max(ReservedBytes, owner.Durable.Bucket?.ContentBytes ?? 0);

    /// <summary>The expected contents of a bucket that is being read; otherwise 0.</summary>
    public long ReservedBytes { get; set; }

    /// <summary>The instant of the last call, or a later one if the owner cannot leave before. Any thread may read it.</summary>
    public long BusyUntil { get; set; }

    /// <summary>Whether a call has taken permits that the owner's timer or keep-alive does not cover yet.</summary>
    public bool NeedsTurn { get; private set; }

    /// <summary>Allows calls with these terms, or none with null. The owner holds the lock.</summary>
    /// <param name="terms">See <see cref="OwnedBucket.TryAcquire"/>.</param>
    /// <param name="until">An instant until which the activation is certain to stay in memory.</param>
    /// <param name="remaining">The permits that are left.</param>
    public void Allow(object? terms, long until, long remaining)
    {
        _terms = terms;

        // An owner that has ended must not keep the memory of its bucket.
        _bucket = terms is null ? null : owner.Durable.Bucket;
        _storage = owner.Durable.Storage;
        _isPresumed = owner.Durable.PresumedAt > 0;
        _hasArray = _bucket?.HasArray ?? false;
        _until = until;
        _remaining = remaining;
        NeedsTurn = false;
    }

    /// <summary>Notes the cost of a request. The caller holds the lock.</summary>
    public void NoteCost(in LimiterDecision decision) => _cost = decision.IsAllowed ? Math.Max(1, decision.Grant.Permits) : long.MaxValue;

    /// <summary>Whether a bucket at this level has refused its last request, or has too few permits for another one like it.</summary>
    public bool IsSpent(in LimiterDecision level) => level.Remaining < _cost;

    public override bool TryAcquire(object terms, long permits, long now, out LimiterDecision decision)
    {
        lock (this)
        {
            decision = default;
            if (_storage is null ? !Allows(terms, now) : !TryPeekLocked(terms, permits, now, out decision))
            {
                return false;
            }

            if (_storage is null || decision.IsAllowed)
            {
                decision = TakeLocked(permits, now);
            }

            return true;
        }
    }

    public override bool TryPeekLocked(object terms, long permits, long now, out LimiterDecision decision)
    {
        decision = default;
        _cost = permits > 0 ? permits : _cost;
        var answers = Allows(terms, now) && (_storage is null || permits == 0 || !_bucket!.Spec.RemembersRefusals)
            && _bucket!.TryPeek(permits, now, mustBeDurable: _storage is not null, out decision);
        if (_isPresumed && answers && !decision.IsAllowed)
        {
            owner.Context.Presumptions.CountRefusal(owner, now);
        }

        return answers;
    }

    public override LimiterDecision TakeLocked(long permits, long now)
    {
        var decision = permits == 0 && _storage is not null ? _bucket!.Peek(0, now) : _bucket!.Acquire(permits, now);
        if (_hasArray)
        {
            owner.Contents.Weigh();
        }

        if (decision.Grant.Permits == 0)
        {
            if (_isPresumed && !decision.IsAllowed)
            {
                owner.Context.Presumptions.CountRefusal(owner, now);
            }

            return decision;
        }

        var mustStayLonger = Ticks.Add(now, Math.Min(decision.ResetAfterTicks, _storage is null ? KeepAlive.Longest : KeepAlive.OfStored)) > _until
            || (_storage is not null && IsSpent(decision));
        if (!NeedsTurn && (mustStayLonger || _storage is { IsDirty: false }))
        {
            NeedsTurn = true;
            owner.Activation.Post(() => owner.Enter().Dispose());
        }

        (_isUsed, _remaining) = (true, decision.Remaining);
        _storage?.Touch(now, decision.Grant.Permits);
        return decision;
    }

    public override bool HasRecord => owner.Durable.Storage is { HasRecord: true };

    public override bool IsUnstoredBefore(long rulesVersion)
    {
        var version = owner.Durable.BucketVersion;
        var isBehind = version > 0 && version < rulesVersion;
        return owner.Durable.MustRead || (isBehind && owner.Durable.Home != BucketHome.Storage);
    }

    public override bool TryEnd(string bucketsId, string key, long now, bool isUrgent)
    {
        // A spent bucket stays if it can, because it refuses without a read, also while calls are shed.
        (var wasUsed, _isUsed) = (_isUsed, false);
        var mayEnd = _terms is null ? owner.HasJustArrived : isUrgent || (!wasUsed && !IsSpent(_bucket!.Peek(0, now)));
        if (!mayEnd || LeavePolicy.Decide(LeaveReason.Room, owner, now) == Departure.Stay)
        {
            return false;
        }

        _terms = null;
        owner.Activation.Post(owner.LeaveForRoom);
        return true;
    }

    public override Task EvictAsync()
    {
        var activation = owner.Activation;
        activation.Post(owner.Evict);
        return activation.Ended;
    }

    private bool Allows(object terms, long now)
    {
        BusyUntil = now;
        var hasTerms = ReferenceEquals(_terms, terms) || (terms is LimiterSpec && terms.Equals(_terms));

        // Only the grain can answer that there is no room.
        return now <= _until && hasTerms && !(_hasArray && owner.Contents.IsFull && _bucket!.NeedsRoom(new(Permits: 1), now));
    }
}
