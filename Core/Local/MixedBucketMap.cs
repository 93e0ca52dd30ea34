using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Tables;

namespace Throttle.Core.Local;

/// <summary>
/// The buckets of a rule whose callers can have different limits. A bucket changes to the limit of each caller, as
/// <see cref="Rule.OnChange"/> says. If a caller does not know its limit, the bucket keeps the one that it has. A key with an override has
/// that limit for all callers.
/// </summary>
/// <remarks>Each bucket is an object, so it needs more memory than in a <see cref="BucketMap{TState}"/>.</remarks>
internal sealed partial class MixedBucketMap : StripedTable<MixedBucketMap.Entry>, IRuleBuckets
{
    // An OwnBucket, and the name of its plan.
    private const int OwnBytes = 140;

    private volatile MapRule _rule;
    private int _waiterCount;
    private volatile bool _isRetired;

    public MixedBucketMap(PlacedRule rule, TableContext context, long sequence)
        : base(context, rule.Rule.Key.Count == 0 ? 1 : StripeCount) => (_rule, Sequence) = (new(rule, context.Overrides), sequence);

    /// <summary>Uses a bucket. The lock of its stripe is held.</summary>
    private delegate TResult Use<TResult>(OwnBucket own, in BucketCall call, long now, long maxWaitTicks);

    public long Sequence { get; }

    public Rule Rule => _rule.Rule;

    public long Refused => Context.Share.Refused;

    public int WaiterCount => Volatile.Read(ref _waiterCount);

    protected override int OuterBytes => OwnBytes + BucketObjectBytes + LogBytes;

    public ReentrantSpinLock LockOf(string key) => StripeOf(BucketTable<Entry>.HashOf(key)).Lock;

    public bool TryAcquire(in BucketCall call, long now, out LimiterDecision decision)
    {
        var hash = BucketTable<Entry>.HashOf(call.Key);
        var stripe = StripeOf(hash);
        using (stripe.Lock.Hold())
        {
            ref var entry = ref stripe.Table.Find(call.Key, hash);
            if (!Unsafe.IsNullRef(ref entry) && !_isRetired && call.Rule.Limit.HasBuckets)
            {
                var own = entry.Own;
                Follow(own, call, now);
                if (!own.Bucket.HasArray || Context.Memory.MayGrow(own.ContentBytes))
                {
                    decision = own.Bucket.Acquire(call.Permits, now);
                    Keep(stripe, own, now, isUsed: decision.Grant.Permits > 0);
                    return true;
                }
            }
        }

        var answer = Acquire(call, now, maxWaitTicks: 0);
        decision = answer.Value;
        return answer.IsAnswered;
    }

    public Answer<LimiterDecision> Acquire(in BucketCall call, long now, long maxWaitTicks) => Run(
        call, now, maxWaitTicks, static (OwnBucket own, in BucketCall call, long now, long maxWaitTicks) => own.Bucket.Acquire(call.Permits, now, maxWaitTicks));

    public ValueTask<Answer<LimiterDecision>> AcquireAndWaitAsync(
        in BucketCall call, long now, long maxWaitTicks, CancellationToken cancellationToken)
    {
        var answer = Run(
            call,
            now,
            maxWaitTicks,
            static (OwnBucket own, in BucketCall call, long now, long maxWaitTicks) => (Own: own, Waiter: own.Bucket.Wait(call.Permits, now, maxWaitTicks)));
        var (own, waiter) = answer.Value;
        return !answer.IsAnswered ? new(answer.Without<LimiterDecision>())
            : waiter.Task.IsCompletedSuccessfully ? new(waiter.Task.Result)
            : new(own.WaitAsync(waiter, cancellationToken));
    }

    public Answer<LimiterDecision> Peek(in BucketCall call, long now, long maxWaitTicks)
    {
        var hash = BucketTable<Entry>.HashOf(call.Key);
        var stripe = StripeOf(hash);
        using (stripe.Lock.Hold())
        {
            if (_isRetired)
            {
                return Answer<LimiterDecision>.Stale;
            }

            ref var entry = ref stripe.Table.Find(call.Key, hash);
            if (Unsafe.IsNullRef(ref entry) || !call.Rule.Limit.HasBuckets)
            {
                return new(KeyLimit.WithCycle(Bucket.Create(call.Rule.Limit, now), call.Caller, now).Peek(call.Permits, now, maxWaitTicks));
            }

            FollowOverrides(entry.Own, now);

            var limit = LimitOf(call, KeyLimit.Recall(Rule, call.Caller, entry.Own.Caller), now);
            return new(KeyLimit.AsSeenBy(call.Caller, entry.Own.Bucket, limit, Rule.OnChange, now).Peek(call.Permits, now, maxWaitTicks));
        }
    }

    public Answer<TResult> Run<TResult>(in BucketCall call, IBucketOp<TResult> op, long now)
    {
        if (op is PeekOp peek)
        {
            return (Answer<TResult>)(object)Peek(call with { Permits = peek.Permits }, now, peek.MaxWaitTicks);
        }

        var named = call.Caller;
        var followed = KeyLimit.CallerToFollow(op, named, Rule.Plans);
        return Run(
            followed == named ? call : call.By(followed),
            now,
            maxWaitTicks: 0,
            (OwnBucket own, in BucketCall _, long now, long _) => own.Bucket.Run(op, now, ContextOf(own, named, now), out var _),
            op);
    }

    protected override bool IsFresh(Stripe<Entry> stripe, string key, in Entry entry, long now)
    {
        FollowOverrides(entry.Own, now);
        return entry.Own.Bucket.IsFresh(now);
    }

    protected override LimiterDecision Show(Stripe<Entry> stripe, string key, in Entry entry, long now) => entry.Own.Bucket.Peek(0, now);

    protected override long ContentOf(Stripe<Entry> stripe, string key, in Entry entry) => entry.Own.Reweigh();

    /// <summary>Gives a bucket the limit that its key has for a call.</summary>
    private void Follow(OwnBucket own, in BucketCall call, long now)
    {
        FollowOverrides(own, now);
        own.Caller = KeyLimit.Recall(Rule, call.Caller, own.Caller);
        own.Bucket = KeyLimit.Follow(own.Bucket, LimitOf(call, own.Caller, now), Rule.OnChange, now, call.Caller);
    }

    private void FollowOverrides(OwnBucket own, long now)
    {
        if (!Context.Overrides.IsEmpty && !_isRetired)
        {
            var replayed = _rule.Replay(own.Bucket, own.OverridesAt, own.Key, own.Caller, now);
            own.Bucket = replayed.Bucket;
            own.OverridesAt = replayed.OverridesAt;
        }
    }

    private OpContext ContextOf(OwnBucket own, string? named, long now)
    {
        var planned = _rule.Placed.For(own.Key, KeyLimit.Recall(Rule, named, own.Caller));
        var isFull = !Context.Memory.MayGrow(own.ContentBytes);
        return new(isFull, KeyLimit.PlanOfOp(_rule.Choose(own.Key, own.Caller, now), planned)) { LastCaller = own.Caller };
    }

    /// <summary>Returns the limit of a bucket. Most calls have chosen it already, but an operation by rule and key does not bring the override along.</summary>
    private LimiterSpec LimitOf(in BucketCall call, string? caller, long now)
    {
        // The call's override may have been removed since.
        var isPlain = Context.Overrides.Count == 0 && call.Override is null;
        return isPlain && ReferenceEquals(caller, call.Caller) && ReferenceEquals(call.Set, _rule.Placed.Set)
            ? call.Rule.Limit
            : _rule.Choose(call.Key, caller, now).Limit;
    }

    /// <summary>Uses a bucket, which is stored only if it is not fresh afterwards.</summary>
    private Answer<TResult> Run<TResult>(in BucketCall call, long now, long maxWaitTicks, Use<TResult> use, object? op = null)
    {
        var hash = BucketTable<Entry>.HashOf(call.Key);
        var stripe = StripeOf(hash);
        using (stripe.Lock.Hold())
        {
            if (_isRetired)
            {
                return Answer<TResult>.Stale;
            }

            var demand = new Demand(call.Permits, maxWaitTicks, op);
            var isFull = call.Rule.Limit.HasBuckets && !MayGrow(stripe, call.Key, hash, now);
            ref var entry = ref stripe.Table.Find(call.Key, hash);
            if (Unsafe.IsNullRef(ref entry) || !call.Rule.Limit.HasBuckets)
            {
                return RunFirst(stripe, call, hash, demand, isFull, use);
            }

            var own = entry.Own;
            Follow(own, call, now);
            if (isFull && own.Bucket.NeedsRoom(demand, now))
            {
                Keep(stripe, own, now);
                return Answer<TResult>.Failed(Context.Refuse());
            }

            var result = use(own, call, now, maxWaitTicks);
            Keep(stripe, own, now);
            return new(result);
        }
    }

    /// <summary>
    /// Uses a bucket that does not exist yet, or that needs no state. The clock is read again, because the bucket may have been forgotten after
    /// the caller read it.
    /// </summary>
    private Answer<TResult> RunFirst<TResult>(
        Stripe<Entry> stripe, in BucketCall call, int hash, in Demand demand, bool isFull, Use<TResult> use)
    {
        var now = Context.Clock.Now;
        var caller = KeyLimit.Recall(Rule, call.Caller, null);
        var changedAt = _rule.LastChange(call.Key, now);
        var bucket = Bucket.Create(call.Rule.Limit.HasBuckets ? LimitOf(call, caller, now) : call.Rule.Limit, now);
        var own = new OwnBucket(this, stripe, call.Key, KeyLimit.WithCycle(bucket, call.Caller, now))
        {
            Caller = caller,
            OverridesAt = changedAt,
        };
        if (isFull && own.Bucket.NeedsRoom(demand, now))
        {
            return Answer<TResult>.Failed(Context.Refuse());
        }

        var result = use(own, call, now, demand.MaxWaitTicks);
        if (!call.Rule.Limit.HasBuckets)
        {
            return new(result);
        }

        if (!own.Bucket.IsFresh(now) && !TryAdd(stripe, call.Key, hash, new(own), now))
        {
            return Answer<TResult>.Failed(Failure.Of(FailureReason.NoRoom));
        }

        own.Arm();
        return new(result);
    }

    /// <summary>Forgets a bucket that equals a fresh one. Otherwise sets its timer.</summary>
    private void Keep(Stripe<Entry> stripe, OwnBucket own, long now, bool isUsed = false)
    {
        if (!isUsed && !_isRetired && own.Bucket.IsFresh(now))
        {
            Remove(stripe, own.Key, BucketTable<Entry>.HashOf(own.Key));
        }

        own.Arm();
    }

    /// <summary>An entry of the table.</summary>
    internal readonly record struct Entry(OwnBucket Own);

    /// <summary>One bucket, and the timer that serves its waiting callers. The lock of the stripe guards it.</summary>
    internal sealed class OwnBucket(MixedBucketMap map, Stripe<Entry> stripe, string key, Bucket bucket) : ServeTimer(map.Context, stripe.Lock)
    {
        private int _waiterCount;

        public string Key => key;

        /// <summary>The bucket. Each change of the algorithm replaces it.</summary>
        public Bucket Bucket { get; set; } = bucket;

        /// <summary>The value that chooses the limit; see <see cref="BucketCall.Caller"/>. Null until a caller gives it.</summary>
        public string? Caller { get; set; }

        /// <inheritdoc cref="Followed.OverridesAt"/>
        public long OverridesAt { get; set; }

        /// <summary>The contents that the table has counted. The copy saves most calls a second search for their key.</summary>
        public long ContentBytes { get; private set; }

        public long Reweigh()
        {
            ContentBytes = Bucket.ContentBytes;
            return ContentBytes;
        }

        /// <summary>Waits for a caller's answer. On cancellation the caller leaves, and those behind it move up.</summary>
        public async Task<Answer<LimiterDecision>> WaitAsync(BucketWaiter waiter, CancellationToken cancellationToken)
        {
            using var registration = cancellationToken.UnsafeRegister((_, token) => Leave(waiter, token), null);
            return await waiter.Task.ConfigureAwait(false);
        }

        /// <summary>Counts the waiting callers and the contents, and sets the timer.</summary>
        public void Arm()
        {
            var count = Bucket.WaiterCount;
            if (count != _waiterCount)
            {
                Interlocked.Add(ref map._waiterCount, count - _waiterCount);
                _waiterCount = count;
            }

            if (Bucket.ContentBytes != ContentBytes)
            {
                map.Weigh(stripe, key);
            }

            Arm(Bucket.NextDueAt, Bucket.Ids);
        }

        protected override void Serve()
        {
            NoteRoom(Bucket.Ids);
            var now = map.Context.Clock.Now;
            map.FollowOverrides(this, now);
            Bucket.Serve(now);
            Arm();
        }

        private void Leave(BucketWaiter waiter, CancellationToken token)
        {
            using (stripe.Lock.Hold())
            {
                var now = map.Context.Clock.Now;
                map.FollowOverrides(this, now);
                Bucket.Leave(waiter, now, token);
                map.Keep(stripe, this, now);
            }
        }
    }
}
