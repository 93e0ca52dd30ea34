using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>A <see cref="Bucket"/> with a typed state.</summary>
internal sealed class Bucket<TState> : Bucket
    where TState : struct
{
    // The stored and the pending state each exist as bytes and as a value.
    private const int CopiesIfStored = 5;

    private SharedLimiter.With<TState> _shared;
    private TState _state;

    // Null when nobody waits, which is true for most buckets at all times.
    private Waiting<TState>? _waiting;

    // Both are empty unless the key has a quota.
    private StrongBox<UseLog>? _log;
    private LatestUse _latest;

    // The state that storage holds, and the one that it may hold after an unfinished write. Null when unknown. They only cost memory for
    // owners with storage.
    private SavedBucket? _stored;
    private SavedBucket? _pending;

    public Bucket(SharedLimiter.With<TState> shared, TState state, Waiting<TState>? waiting = null, Ledger? ledger = null) =>
        (_shared, _state, _waiting, Ledger) = (shared, state, waiting, ledger);

    public override LimiterSpec Spec => _shared.Spec;

    /// <summary>The limiter's state.</summary>
    public ref TState State => ref _state;

    /// <summary>The waiting callers, the reservations and the prefetched permits; null if there are none.</summary>
    public Waiting<TState>? Waiting => _waiting is { IsEmpty: false } ? _waiting : null;

    public override bool IsLeased => Limiter is ILeaseLimiter<TState>;

    public override int WaiterCount => _waiting?.Count ?? 0;

    public override long NextDueAt => Math.Min(_waiting?.NextDueAt ?? Time.Ticks.Never, Ledger?.NextDueAt ?? Time.Ticks.Never);

    public ILimiter<TState> Limiter => _shared.Limiter;

    internal override bool HasWaiting => Waiting is not null;

    internal override bool HasArray => RuntimeHelpers.IsReferenceOrContainsReferences<TState>();

    internal override long ContentBytes
    {
        get
        {
            var array = HasArray ? Limiter.ArrayBytesOf(_state) : 0;
            var copies = _stored is null ? 1 : CopiesIfStored;
            return (array * copies) + (_waiting?.Bytes ?? 0) + (Ledger?.Bytes ?? 0);
        }
    }

    internal override UseLog Log
    {
        get
        {
            var log = _log?.Value ?? default;
            var latest = _latest;
            latest.MoveTo(ref log, _shared.Calendar);
            return log;
        }
    }

    /// <summary>Whether the state of the limiter is all that the bucket has.</summary>
    private bool IsPlain => _waiting is null && Ledger is null;

    private Bookings<TState>? Bookings => _waiting?.Bookings;

    public override LimiterDecision Acquire(long permits, long now, long maxWaitTicks = 0)
    {
        if (IsPlain && maxWaitTicks == 0)
        {
            var plain = Limiter.Acquire(ref _state, permits, now);
            Note(plain);
            return plain;
        }

        var bucket = At(now);
        var decision = bucket.Acquire(permits, maxWaitTicks);
        Keep(bucket);
        return decision;
    }

    public override bool TryAcquireDurable(long permits, long now, out LimiterDecision decision)
    {
        var answers = TryTakeDurable(permits, now, out decision);
        if (answers)
        {
            Note(decision);
        }

        return answers;
    }

    private bool TryTakeDurable(long permits, long now, out LimiterDecision decision)
    {
        decision = default;

        // A copy puts the state back only if the state refers to nothing else.
        if (!IsPlain || RuntimeHelpers.IsReferenceOrContainsReferences<TState>())
        {
            return false;
        }

        var before = _state;
        decision = Limiter.Acquire(ref _state, permits, now);
        if (decision.Grant.Permits == 0 || IsDurable(now))
        {
            return true;
        }

        _state = before;
        return false;
    }

    internal override bool TryPeek(long permits, long now, bool mustBeDurable, out LimiterDecision decision)
    {
        var before = _state;
        if (mustBeDurable && TryTakeDurable(permits, now, out decision))
        {
            _state = before;
            return true;
        }

        // Holds that have ended give permits back, which the owner must store. So may returned reservations.
        decision = IsPlain ? Limiter.Peek(_state, permits, now) : NextDueAt > now ? Peek(permits, now) : default;
        return NextDueAt > now && (decision.IsAllowed ? !mustBeDurable || permits == 0 : _waiting?.Reservations is null);
    }

    public override LimiterDecision Peek(long permits, long now, long maxWaitTicks = 0) => ToRead(now).Peek(permits, maxWaitTicks);

    public override bool Return(in Grant grant, long now)
    {
        var bucket = At(now);
        var isReturned = bucket.Return(grant);
        Keep(bucket);
        return isReturned;
    }

    public override void Undo(in Grant grant, long now) => Undo(grant, IsBalance, now);

    internal override void Undo(in Grant grant, bool isOfBalance, long now)
    {
        var bucket = At(now);
        bucket.TakeBack(grant, isOfBalance);
        Keep(bucket);
    }

    public override BucketWaiter Wait(long permits, long now, long maxWaitTicks)
    {
        var bucket = At(now);
        var waiter = bucket.Wait(permits, maxWaitTicks);
        Keep(bucket);
        return waiter;
    }

    public override bool Leave(BucketWaiter waiter, long now, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(waiter);
        var bucket = At(now);
        var hasLeft = bucket.Leave(waiter, cancellationToken);
        Keep(bucket);
        return hasLeft;
    }

    public override void Serve(long now)
    {
        var bucket = ToRead(now);
        bucket.Serve();
        Keep(bucket);
    }

    public override TResult Run<TResult>(IBucketOp<TResult> op, long now) => Run(op, now, default, out _);

    internal override TResult Run<TResult>(IBucketOp<TResult> op, long now, OpContext context, out IBucketOp<bool>? undo)
    {
        ArgumentNullException.ThrowIfNull(op);
        var bucket = new BucketRef<TState>(ref _state, ref OpenLog(), _shared, _waiting, Ledger, now) { Spec = Spec, Context = context };
        var result = op.Run(ref bucket);
        Keep(bucket);
        undo = bucket.Undo;
        return result;
    }

    public override bool IsFresh(long now) => ToRead(now).IsFresh;

    public override long FreshAfter(long now) =>
        Math.Max(Peek(0, now).ResetAfterTicks, (Ledger?.EndsAt ?? 0) switch
        {
            Time.Ticks.Never => Time.Ticks.Never,
            var until => until - now,
        });

    internal override bool NeedsRoom(in Demand demand, long now) => demand.NeedsRoom(ToRead(now));

    internal override bool IsUnused(long now) => ToRead(now).IsUnused;

    internal override void KeepLog(in UseLog log)
    {
        _latest = default;
        _log = _shared.IsQuota || Resting is { HasQuotas: true } ? new(log) : null;
    }

    internal override byte[]? SaveLog(long ahead, long now)
    {
        var log = Log;
        log.Add(log.IsEmpty ? 0 : ahead, now, _shared.Calendar);
        return log.Save();
    }

    internal override UseLog GuessLog() =>
        _shared.IsQuota ? UseLog.Of(BucketRef<TState>.UsedOf(_state, Limiter, 0), LatestOf(0)) : default;

    internal override long Used(long now) => ToRead(now).Used;

    internal override long Count(long permits, long now)
    {
        if (permits <= 0 || Limiter is not ICountingLimiter<TState> window || !window.TryCount(ref _state, permits, now))
        {
            return TakeUpTo(permits, now);
        }

        At(now).CountBeside(permits, now);
        return permits;
    }

    internal override long LatestOf(long instant) => Math.Max(instant, Limiter.Peek(_state, 0, instant).Grant.ValidAt);

    internal override Bucket CopyState() => new Bucket<TState>(_shared, IsBalance ? _state : WithBookings(Limiter.Clone(_state)));

    private protected override Bucket CopyWithPromises() =>
        IsBalance ? CopyState() : new Bucket<TState>(_shared, Limiter.Clone(_state), _waiting?.CopyPromises());

    internal override void ChargeBookings(long now)
    {
        _waiting?.Settle(ref _state, Limiter, now);
        if (Bookings is not null)
        {
            _state = WithBookings(_state);
            _waiting!.Bookings = null;
            _waiting.Reservations?.ForgetBefore();
        }
    }

    internal override Bucket? Earlier(long ticks) =>
        Limiter is IShiftingLimiter<TState> shifting ? new Bucket<TState>(_shared, shifting.Earlier(_state, ticks)) : null;

    internal override void ContinueFrom(Bucket other)
    {
        var state = ((Bucket<TState>)other)._state;
        _state = Spec.HasLockout ? Limiter.Restore(LockoutChange.KeepLater(Limiter.Save(_state), Limiter.Save(state))) : state;
        (_stored, _pending) = (null, null);
        _waiting?.Reservations?.ForgetBefore();
    }

    public override Bucket ChangeTo(LimiterSpec spec, OnChange onChange, long now)
    {
        var shared = SharedLimiter.Of(spec);
        if (shared is not SharedLimiter.With<TState> same)
        {
            ChargeBookings(now);
            var next = shared.Adopt(Limiter.Peek(_state, 0, now), _waiting?.DetachWaiters(now), Ids, onChange, now);
            if (Spec.HasLockout || spec.HasLockout)
            {
                next.ContinueFrom(LockoutChange.Convert(Limiter.Save(StateToSave()), Spec, spec, onChange, now));
            }

            _waiting?.Line?.End();
            return next;
        }

        var old = Limiter;
        var isSame = spec == Spec;
        _waiting?.Settle(ref _state, old, now);
        _shared = same;
        if (!isSame)
        {
            (_stored, _pending) = (null, null);
            var bucket = At(now);
            bucket.CarryOver(old, onChange);
            Keep(bucket);
        }

        return this;
    }

    public override byte[] Save()
    {
        var state = Limiter.Save(WithBookings(StateToSave()));
        return BucketFormat.WithPause(BucketFormat.Write(state, Ids, Resting), Pause);
    }

    internal override byte[]? SaveBookings() => Bookings?.Save(Limiter.Save(StateToSave()));

    internal override byte[]? SavePrefetched() => _waiting?.Prefetched?.Save(Limiter.Save(_state));

    internal override void RestorePrefetched(ReadOnlySpan<byte> saved)
    {
        _waiting ??= new();
        _waiting.Prefetched = PrefetchedPermits.Restore(ref saved);
        _state = Limiter.Restore(saved);
    }

    public override SavedBucket SaveAhead(long permits, long now) => SaveAhead(permits, now, isPaged: false);

    internal override SavedBucket SaveAhead(long permits, long now, bool isPaged)
    {
        Limits.CheckCost(permits);
        var state = StateToSave();
        var ahead = Limiter.TrySpendAhead(ref state, permits, now) ? permits : 0;
        var saved = Limiter.Save(state);
        var charged = Bookings is null ? saved : Limiter.Save(WithBookings(state));

        // Without a report, nobody knows whether the previous write reached storage.
        _stored = _pending is null ? _stored : null;
        _pending = Snapshot(BucketFormat.WithPause(BucketFormat.Write(charged, Ids, Resting, ahead, isPaged), Pause), saved, ahead);
        return _pending;
    }

    public override void ReportStored(SavedBucket? saved)
    {
        // Under other numbers, the state has other units.
        _stored = saved is not null && ReferenceEquals(saved.Limiter, Limiter) ? saved : null;
        _pending = null;
    }

    public override bool IsDurable(long now) => IsAtLeastAsStrict(_stored, now) && (_pending is null || IsAtLeastAsStrict(_pending, now));

    internal override bool IsStoredClosely(long now)
    {
        if (!IsDurable(now) || _stored!.Bookings != (Bookings, Bookings?.Version))
        {
            return false;
        }

        // A window does not show use beyond its limit, so an exhausted record must be exact.
        var stored = (TState)_stored.State;
        var missing = Limiter.MissingOf(stored, now);
        return missing == Limiter.Limit
            ? Limiter.IsAtLeastAsStrict(_state, stored, now)
            : (Int128)missing - Limiter.MissingOf(_state, now) <= 2 * (Int128)_stored.Ahead;
    }

    /// <summary>Treats the bytes from which the limiter's state was restored as stored.</summary>
    internal Bucket<TState> RestoredFrom(ReadOnlySpan<byte> state)
    {
        _stored = Snapshot([], state, ahead: 0);
        return this;
    }

    private BucketRef<TState> At(long now) => new(ref _state, ref OpenLog(), _shared, _waiting, Ledger, now);

    /// <summary>Returns the bucket for a call that only reads. Only holds and waiting callers could change the log.</summary>
    private BucketRef<TState> ToRead(long now) =>
        IsPlain ? new(ref _state, ref Unsafe.NullRef<UseLog>(), _shared, null, null, now) : At(now);

    /// <summary>Returns the whole log; a null reference unless the key has a quota.</summary>
    private ref UseLog OpenLog()
    {
        if (_log is null && !_shared.IsQuota)
        {
            return ref Unsafe.NullRef<UseLog>();
        }

        _log ??= new();
        _latest.MoveTo(ref _log.Value, _shared.Calendar);
        return ref _log.Value;
    }

    private void Note(in LimiterDecision decision)
    {
        if (_shared.IsQuota && !_latest.TryAdd(decision))
        {
            OpenLog().Add(decision, _shared.Calendar);
        }
    }

    private void Keep(in BucketRef<TState> bucket) => (_waiting, Ledger) = (bucket.Waiting, bucket.Ledger);

    private TState StateToSave()
    {
        var state = Limiter.Copy(_state);
        _waiting?.Prefetched?.LeaveRoom(ref state, Limiter);
        return state;
    }

    /// <summary>Returns a state that counts the booked permits, and leaves the given one unchanged.</summary>
    private TState WithBookings(in TState state)
    {
        if (Bookings is not { } bookings)
        {
            return state;
        }

        var charged = Limiter.Clone(state);
        bookings.ChargeAll(ref charged, Limiter);
        return charged;
    }

    // The copy is made from the bytes. So it shares nothing with the bucket, and equals what storage will return.
    private SavedBucket Snapshot(byte[] bytes, ReadOnlySpan<byte> state, long ahead) =>
        new(bytes, Limiter.Restore(state), Limiter)
        {
            Ids = (Ids, Ids?.Version),
            Resting = Resting?.Version,
            Counted = (Resting?.Counted ?? 0) + Math.Min(ahead, Limits.MaxPermits),
            Ahead = ahead,
            PausedUntil = Pause?.Until ?? 0,
            Booked = Bookings?.Save(state.ToArray()),
            Bookings = (Bookings, Bookings?.Version),
        };

    private bool IsAtLeastAsStrict(SavedBucket? saved, long now) =>
        saved?.State is TState stored
        && saved.Ids == (Ids, Ids?.Version)
        && (Bookings is null || saved.Bookings == (Bookings, Bookings.Version))
        && saved.PausedUntil >= (Pause?.Until ?? 0)
        && (Resting is not { } resting || (ReferenceEquals(saved.Resting, resting.Version) && resting.Counted <= saved.Counted))
        && Limiter.IsAtLeastAsStrict(stored, _state, now);
}
