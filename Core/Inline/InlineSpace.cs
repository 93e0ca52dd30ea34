using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Tables;

namespace Throttle.Core.Inline;

/// <summary>
/// The buckets of one space in this process. A bucket that equals a fresh one is forgotten at once after permits were returned, and
/// otherwise by a sweep.
/// </summary>
internal sealed class InlineSpace(string name, TableContext context, CheckedLimits<LimiterSpec> limits)
    : StripedTable<InlineSpace.Entry>(context, StripeCount)
{
    private const int LimitBytes = 100;

    public string Name { get; } = name;

    // Each key may bring a limit of its own, and that may be a quota.
    protected override int OuterBytes => BucketObjectBytes + LimitBytes + LogBytes;

    /// <summary>Calls one bucket.</summary>
    /// <returns>The reason why there is no answer, or null. With a reason, no permits were taken.</returns>
    /// <exception cref="ArgumentException">A part of the call is out of range.</exception>
    public Failure? Ask(in InlineCall call, out LimiterDecision decision)
    {
        var hash = BucketTable<Entry>.HashOf(call.Key);
        var stripe = StripeOf(hash);
        using (stripe.Lock.Hold())
        {
            ref var entry = ref stripe.Table.Find(call.Key, hash);
            if (Unsafe.IsNullRef(ref entry))
            {
                return AskFirst(stripe, call, hash, out decision);
            }

            // If the numbers are equal, the limit was already validated, even if it is another object.
            var now = Context.Clock.Now;
            var bucket = entry.Bucket;
            if (!ReferenceEquals(bucket.Spec, call.Limit) && bucket.Spec != call.Limit)
            {
                entry.Bucket = bucket = ChangeTo(bucket, call, now);
            }

            if (call.Action == InlineAction.Take && !bucket.HasArray)
            {
                decision = bucket.Acquire(call.Permits, now);
                return null;
            }

            var failure = Run(bucket, call, now, out decision);
            Weigh(stripe, call.Key, ref entry);
            if (bucket.IsFresh(now))
            {
                Remove(stripe, call.Key, hash);
            }

            return failure;
        }
    }

    protected override bool IsFresh(Stripe<Entry> stripe, string key, in Entry entry, long now) => entry.Bucket.IsFresh(now);

    protected override LimiterDecision Show(Stripe<Entry> stripe, string key, in Entry entry, long now) => entry.Bucket.Peek(0, now);

    protected override long ContentOf(Stripe<Entry> stripe, string key, in Entry entry) => entry.Bucket.ContentBytes;

    private Failure? Run(Bucket bucket, in InlineCall call, long now, out LimiterDecision decision)
    {
        var op = new InlineOp(call.Action, call.Permits);
        if (!Context.Memory.MayGrow(bucket.ContentBytes) && bucket.NeedsRoom(op.Demand, now))
        {
            decision = default;
            return Context.Refuse();
        }

        decision = bucket.Run(op, now);
        return null;
    }

    /// <summary>Calls a bucket that does not exist yet, and stores it if it is not fresh afterwards.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private Failure? AskFirst(Stripe<Entry> stripe, in InlineCall call, int hash, out LimiterDecision decision)
    {
        call.CheckNames();
        if (call.Limit is null)
        {
            decision = InlineCall.NoBucket;
            return null;
        }

        var now = Context.Clock.Now;
        var bucket = Bucket.Create(limits.Of(call.Limit), now);
        if (Run(bucket, call, now, out decision) is { } failure)
        {
            return failure;
        }

        if (bucket.IsFresh(now) || TryAdd(stripe, call.Key, hash, new() { Bucket = bucket }, now))
        {
            return null;
        }

        decision = default;
        return Failure.Of(FailureReason.NoRoom);
    }

    /// <summary>Changes a bucket to the call's limit. A call without a limit changes nothing.</summary>
    private Bucket ChangeTo(Bucket bucket, in InlineCall call, long now) =>
        call.Limit is null ? bucket : InlineChange.Apply(Name, bucket, limits.Of(call.Limit), now);

    /// <summary>An entry of the table: the bucket.</summary>
    internal struct Entry
    {
        public Bucket Bucket;
    }
}
