using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <summary>
/// The buckets of one rule. Their states are stored in a table, and <see cref="BucketRef{TState}"/> implements the operations.
/// </summary>
internal sealed partial class BucketMap<TState> : StripedTable<TState>, IRuleBuckets
    where TState : struct
{
    private volatile MapRule _rule;
    private SharedLimiter.With<TState> _shared;

    public BucketMap(PlacedRule rule, ILimiter<TState> limiter, TableContext context, long sequence)
        : base(context, rule.Rule.Key.Count == 0 ? 1 : StripeCount)
    {
        _rule = new(rule, context.Overrides);
        _shared = new(rule.Rule.Limit, limiter);
        Sequence = sequence;
    }

    public long Sequence { get; }

    public Rule Rule => _rule.Rule;

    public long Refused => Context.Share.Refused;

    public int WaiterCount
    {
        get
        {
            var count = 0;
            foreach (var stripe in MapStripes())
            {
                using (stripe.Lock.Hold())
                {
                    count += stripe.Waiting.Values.Sum(timed => timed.Waiting?.Count ?? 0);
                }
            }

            return count;
        }
    }

    protected override int OuterBytes => (_shared.IsQuota ? LogBytes : 0) + (Rule.AcrossRegions ? Regions.EarlySweep.BytesOfKey : 0);

    /// <inheritdoc cref="Bucket.HasArray"/>
    private static bool HasArray => RuntimeHelpers.IsReferenceOrContainsReferences<TState>();

    public ReentrantSpinLock LockOf(string key) => StripeOf(BucketTable<TState>.HashOf(key)).Lock;

    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryAcquire(in BucketCall call, long now, out LimiterDecision decision)
    {
        var (key, permits) = (call.Key, call.Permits);
        var hash = BucketTable<TState>.HashOf(key);
        var stripe = MapStripeOf(hash);
        using (stripe.Lock.Hold())
        {
            ref var state = ref stripe.Table.Find(key, hash);
            if (!Unsafe.IsNullRef(ref state) && IsPlain(stripe, key, now) && !WouldGrow(stripe.Limiter, state, now))
            {
                decision = stripe.Limiter.Acquire(ref state, permits, now);
                stripe.Note(ref state, decision);
                return true;
            }

            return TryAcquireOther(stripe, ref state, call, hash, now, out decision);
        }
    }

    public Answer<LimiterDecision> Acquire(in BucketCall call, long now, long maxWaitTicks)
    {
        var hash = BucketTable<TState>.HashOf(call.Key);
        var stripe = MapStripeOf(hash);
        using (stripe.Lock.Hold())
        {
            if (maxWaitTicks != 0 || HasArray || !IsPlain(stripe, call.Key, now))
            {
                return Run<AcquireCall, LimiterDecision>(stripe, call.Key, hash, new(call.Permits, maxWaitTicks), now);
            }

            ref var state = ref stripe.Table.Find(call.Key, hash);
            if (Unsafe.IsNullRef(ref state))
            {
                var hasRoom = TryAcquireFirst(stripe, call.Key, hash, call.Permits, now, out var first);
                return hasRoom ? new(first) : Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NoRoom));
            }

            var decision = stripe.Limiter.Acquire(ref state, call.Permits, now);
            stripe.Note(ref state, decision);
            return new(decision);
        }
    }

    public ValueTask<Answer<LimiterDecision>> AcquireAndWaitAsync(
        in BucketCall call, long now, long maxWaitTicks, CancellationToken cancellationToken)
    {
        var key = call.Key;
        var hash = BucketTable<TState>.HashOf(key);
        var stripe = MapStripeOf(hash);
        Answer<BucketWaiter> answer;
        TimedWaiting? waiting;
        using (stripe.Lock.Hold())
        {
            answer = Run<WaitCall, BucketWaiter>(stripe, key, hash, new(call.Permits, maxWaitTicks), now);
            waiting = stripe.Waiting.GetValueOrDefault(key);
        }

        // Not under the lock of the stripe: disposing the registration waits for a running cancellation, which takes that lock.
        return answer.Value is not { } waiter ? new(answer.Without<LimiterDecision>())
            : waiter.Task.IsCompletedSuccessfully ? new(waiter.Task.Result)
            : new(waiting!.WaitAsync(waiter, cancellationToken));
    }

    public Answer<LimiterDecision> Peek(in BucketCall call, long now, long maxWaitTicks)
    {
        var (key, permits) = (call.Key, call.Permits);
        var hash = BucketTable<TState>.HashOf(key);
        var stripe = MapStripeOf(hash);
        using (stripe.Lock.Hold())
        {
            if (stripe.IsRetired)
            {
                return Answer<LimiterDecision>.Stale;
            }

            var shared = Follow(stripe, key, hash, now).Shared ?? stripe.Shared;
            var limiter = shared.Limiter;
            ref var state = ref stripe.Table.Find(key, hash);
            var timed = stripe.TimedOf(key);
            if (Unsafe.IsNullRef(ref state))
            {
                return new(limiter.Peek(limiter.Create(now), permits, now, maxWaitTicks));
            }

            return new(timed is null
                ? limiter.Peek(state, permits, now, maxWaitTicks)
                : stripe.At(ref state, shared, timed, now).Peek(permits, maxWaitTicks));
        }
    }

    public Answer<TResult> Run<TResult>(in BucketCall call, IBucketOp<TResult> op, long now)
    {
        var hash = BucketTable<TState>.HashOf(call.Key);
        var stripe = MapStripeOf(hash);
        using (stripe.Lock.Hold())
        {
            return Run<OpCall<TResult>, TResult>(stripe, call.Key, hash, new(op), now);
        }
    }

    /// <summary>Whether a grant needs room, which only the general path checks and counts.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool WouldGrow(ILimiter<TState> limiter, in TState state, long now) => HasArray && limiter.WouldGrow(state, now);

    /// <summary>Whether the state and the limiter of the map are all that a key has.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsPlain(MapStripe stripe, string key, long now) =>
        !stripe.IsRetired && stripe.Waiting.Count == 0 && !HasOverrides(stripe, key, now);

    /// <summary>Takes permits from a bucket that is new or not plain. Inlined, this would slow the plain ones down.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryAcquireOther(MapStripe stripe, ref TState state, in BucketCall call, int hash, long now, out LimiterDecision decision)
    {
        if (!Unsafe.IsNullRef(ref state) && OwnLimiterOf(stripe, call, now) is { } own && !WouldGrow(own.Limiter, state, now))
        {
            decision = own.Limiter.Acquire(ref state, call.Permits, now);
            stripe.Note(ref state, decision, own);
            return true;
        }

        return Unsafe.IsNullRef(ref state) && !HasArray && !stripe.IsRetired && !HasOverrides(stripe, call.Key, now)
            ? TryAcquireFirst(stripe, call.Key, hash, call.Permits, now, out decision)
            : TryAcquireAmongWaiters(stripe, call.Key, hash, call.Permits, now, out decision);
    }

    /// <summary>Takes permits from a bucket that does not exist yet, when nobody waits. Shorter than <see cref="RunFirst"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryAcquireFirst(MapStripe stripe, string key, int hash, long permits, long now, out LimiterDecision decision)
    {
        now = Math.Max(now, Context.Clock.Now);
        var state = stripe.Limiter.Create(now);
        decision = stripe.Limiter.Acquire(ref state, permits, now);
        if (!decision.IsAllowed || permits == 0 || typeof(TState) == typeof(NoState))
        {
            return true;
        }

        var isAdded = TryAdd(stripe, key, hash, state, now);
        if (isAdded && stripe.Shared.IsQuota)
        {
            stripe.Note(ref stripe.Table.Find(key, hash), decision);
        }

        return isAdded;
    }

    // A separate method, because its large local variables would have to be cleared on each call.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool TryAcquireAmongWaiters(MapStripe stripe, string key, int hash, long permits, long now, out LimiterDecision decision)
    {
        var answer = Run<AcquireCall, LimiterDecision>(stripe, key, hash, new(permits, 0), now);
        decision = answer.Value;
        return answer.IsAnswered;
    }

    /// <summary>Runs a call on a bucket, which is stored only if it is not fresh afterwards. The lock of the stripe is held.</summary>
    private Answer<TResult> Run<TCall, TResult>(MapStripe stripe, string key, int hash, TCall call, long now)
        where TCall : struct, ICall<TResult>
    {
        if (stripe.IsRetired)
        {
            return Answer<TResult>.Stale;
        }

        var isFull = call.Demand.MayNeedRoom(HasArray) && !MayGrow(stripe, key, hash, now);
        var own = Follow(stripe, key, hash, now);
        ref var state = ref stripe.Table.Find(key, hash);
        if (Unsafe.IsNullRef(ref state))
        {
            return RunFirst<TCall, TResult>(stripe, own, key, hash, call, isFull, now);
        }

        var timed = stripe.TimedOf(key);
        var bucket = stripe.At(ref state, own.Shared ?? stripe.Shared, timed, now, new(isFull));
        if (isFull && call.Demand.NeedsRoom(bucket))
        {
            return Answer<TResult>.Failed(Context.Refuse());
        }

        var result = call.Run(ref bucket);
        var waiting = bucket.Waiting;
        if (TCall.MayMakeNew && bucket.IsFresh)
        {
            // If there are still reservations, their instants have come.
            Remove(stripe, key, hash);
            waiting = null;
        }

        KeepWaiting(stripe, key, timed, waiting, bucket.Ledger);
        return new(result);
    }

    /// <summary>
    /// Runs a call on a bucket that does not exist yet. Its caller may still have to wait, because a token bucket can grant more than its
    /// capacity as a debt. The clock is read again, because the bucket may have been forgotten after the caller read it.
    /// </summary>
    private Answer<TResult> RunFirst<TCall, TResult>(
        MapStripe stripe, OwnLimit own, string key, int hash, TCall call, bool isFull, long now)
        where TCall : struct, ICall<TResult>
    {
        now = Math.Max(now, Context.Clock.Now);
        var shared = own.Shared ?? stripe.Shared;
        var state = shared.Limiter.Create(now);
        var log = default(UseLog);
        var bucket = new BucketRef<TState>(ref state, ref log, shared, null, null, now) { Context = new(isFull) };
        if (isFull && call.Demand.NeedsRoom(bucket))
        {
            return Answer<TResult>.Failed(Context.Refuse());
        }

        var result = call.Run(ref bucket);
        if (!call.LeavesNew(result) && !bucket.IsFresh)
        {
            if (!TryAdd(stripe, key, hash, state, now))
            {
                return Answer<TResult>.Failed(Failure.Of(FailureReason.NoRoom));
            }

            stripe.SetLog(ref stripe.Table.Find(key, hash), shared.IsQuota ? log : default);
            stripe.SetOwn(key, own);
            KeepWaiting(stripe, key, null, bucket.Waiting, bucket.Ledger);
        }

        return new(result);
    }

    protected override Stripe<TState> MakeStripe() => new MapStripe { Shared = _shared };

    protected override bool IsFresh(Stripe<TState> stripe, string key, in TState entry, long now)
    {
        var mapStripe = Unsafe.As<MapStripe>(stripe);
        if (HasOverrides(mapStripe, key, now))
        {
            Follow(mapStripe, key, BucketTable<TState>.HashOf(key), now);
        }

        return mapStripe.LimiterOf(key).IsFresh(entry, now) && mapStripe.TimedOf(key) is null;
    }

    protected override LimiterDecision Show(Stripe<TState> stripe, string key, in TState entry, long now) =>
        Unsafe.As<MapStripe>(stripe).LimiterOf(key).Peek(entry, 0, now);

    protected override long ContentOf(Stripe<TState> stripe, string key, in TState entry)
    {
        var mapStripe = Unsafe.As<MapStripe>(stripe);
        var timed = mapStripe.TimedOf(key);
        return mapStripe.Limiter.ArrayBytesOf(entry) + (timed?.Waiting?.Bytes ?? 0) + (timed?.Ledger?.Bytes ?? 0);
    }

    protected override void OnSweep(Stripe<TState> stripe, long now)
    {
        var mapStripe = Unsafe.As<MapStripe>(stripe);
        foreach (var (key, timed) in mapStripe.Waiting.ToArray())
        {
            Follow(mapStripe, key, BucketTable<TState>.HashOf(key), now);
            timed.Waiting?.CompleteDue(now);
            timed.Ledger?.ForgetEnded(now);
            KeepWaiting(mapStripe, key, timed, timed.Waiting, timed.Ledger);
        }
    }

    // MakeStripe creates all of them.
    private MapStripe MapStripeOf(int hash) => Unsafe.As<MapStripe>(StripeOf(hash));

    private IEnumerable<MapStripe> MapStripes() => Stripes().Cast<MapStripe>();

    /// <summary>A call on a bucket.</summary>
    private interface ICall<TResult>
    {
        /// <summary>Whether the bucket may equal a fresh one afterwards, so that it must be checked and forgotten.</summary>
        static abstract bool MayMakeNew { get; }

        Demand Demand { get; }

        /// <summary>Whether this result proves that an unused bucket is still fresh.</summary>
        bool LeavesNew(in TResult result);

        TResult Run(ref BucketRef<TState> bucket);
    }

    private readonly struct AcquireCall(long permits, long maxWaitTicks) : ICall<LimiterDecision>
    {
        public static bool MayMakeNew => false;

        public Demand Demand => new(permits, maxWaitTicks);

        public bool LeavesNew(in LimiterDecision result) => !result.IsAllowed || permits == 0;

        public LimiterDecision Run(ref BucketRef<TState> bucket) => bucket.Acquire(permits, maxWaitTicks);
    }

    private readonly struct WaitCall(long permits, long maxWaitTicks) : ICall<BucketWaiter>
    {
        public static bool MayMakeNew => false;

        public Demand Demand => new(permits, maxWaitTicks);

        public bool LeavesNew(in BucketWaiter result) => false;

        public BucketWaiter Run(ref BucketRef<TState> bucket) => bucket.Wait(permits, maxWaitTicks);
    }

    private readonly struct OpCall<TResult>(IBucketOp<TResult> op) : ICall<TResult>
    {
        public static bool MayMakeNew => true;

        public Demand Demand => new(Op: op);

        public bool LeavesNew(in TResult result) => false;

        public TResult Run(ref BucketRef<TState> bucket) => op.Run(ref bucket);
    }

    private sealed class MapStripe : Stripe<TState>
    {
        public required SharedLimiter.With<TState> Shared { get; set; }

        public LimiterSpec Spec => Shared.Spec;

        public ILimiter<TState> Limiter => Shared.Limiter;

        public Dictionary<string, TimedWaiting> Waiting { get; } = new(0, StringComparer.Ordinal);

        public bool IsRetired { get; set; }

        /// <summary>The buckets that have or had an override.</summary>
        public Dictionary<string, OwnLimit> Own { get; } = new(0, StringComparer.Ordinal);

        public ILimiter<TState> LimiterOf(string key) =>
            Own.Count > 0 && Own.GetValueOrDefault(key).Shared is { } own ? own.Limiter : Limiter;

        public void SetOwn(string key, OwnLimit own)
        {
            if (own != default)
            {
                Own[key] = own;
            }
            else if (Own.Count > 0)
            {
                Own.Remove(key);
            }
        }

        public TimedWaiting? TimedOf(string key) => Waiting.Count > 0 ? Waiting.GetValueOrDefault(key) : null;

        /// <summary>Returns a bucket as an object, for a change of its limit.</summary>
        public Bucket<TState> BucketOf(string key, SharedLimiter.With<TState> shared, ref TState state)
        {
            shared = Own.GetValueOrDefault(key).Shared ?? shared;
            var bucket = new Bucket<TState>(shared, state, TimedOf(key)?.Waiting, TimedOf(key)?.Ledger);
            ref var log = ref Table.OpenLog(ref state, shared.Calendar, shared.IsQuota);
            bucket.KeepLog(Unsafe.IsNullRef(ref log) ? default : log);
            return bucket;
        }

        /// <summary>Returns a bucket for one call.</summary>
        public BucketRef<TState> At(
            ref TState state, SharedLimiter.With<TState> shared, TimedWaiting? timed, long now, OpContext context = default)
        {
            ref var log = ref Table.OpenLog(ref state, shared.Calendar, shared.IsQuota);
            return new(ref state, ref log, shared, timed?.Waiting, timed?.Ledger, now) { Context = context };
        }

        /// <summary>Notes an answer of the map's own limit.</summary>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Note(ref TState state, in LimiterDecision decision) => Note(ref state, decision, Shared);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Note(ref TState state, in LimiterDecision decision, SharedLimiter shared)
        {
            if (shared.IsQuota && !Table.LatestOf(ref state).TryAdd(decision))
            {
                Table.OpenLog(ref state, shared.Calendar, hasQuota: true).Add(decision, shared.Calendar);
            }
        }

        public void SetLog(ref TState state, in UseLog log)
        {
            ref var kept = ref Table.OpenLog(ref state, Shared.Calendar, hasQuota: !log.IsEmpty);
            if (!Unsafe.IsNullRef(ref kept))
            {
                kept = log;
            }
        }
    }
}
