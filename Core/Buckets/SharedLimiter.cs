using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>A spec and its limiter. All buckets with the same spec object share one, which lives as long as the spec.</summary>
internal abstract class SharedLimiter
{
    private static readonly ConditionalWeakTable<LimiterSpec, SharedLimiter> All = new();

    private SharedLimiter(LimiterSpec spec)
    {
        Spec = spec;
        IsQuota = KeyLimit.IsQuota(spec);
    }

    public LimiterSpec Spec { get; }

    /// <inheritdoc cref="KeyLimit.IsQuota"/>
    public bool IsQuota { get; }

    public UseCalendar Calendar => field ??= UseCalendar.Of(Spec);

    /// <summary>Returns the limiter of a spec.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range. Validated rules have no such number.</exception>
    public static SharedLimiter Of(LimiterSpec spec)
    {
        ArgumentNullException.ThrowIfNull(spec);
        return All.GetValue(spec, static spec => spec.Accept(new Maker(spec)));
    }

    public abstract Bucket Create(long now);

    public abstract Bucket CreateWith(long remaining, long now);

    /// <summary>Continues a bucket of another algorithm under this one.</summary>
    /// <param name="present">The other bucket's answer to a request for 0 permits.</param>
    /// <param name="waiters">The callers that wait there for their instants, or null.</param>
    /// <param name="ids">The requests that the bucket remembers, or null.</param>
    /// <param name="onChange">How the bucket's state is carried over.</param>
    /// <param name="now">The current time.</param>
    public abstract Bucket Adopt(in LimiterDecision present, WaiterQueue? waiters, RememberedIds? ids, OnChange onChange, long now);

    /// <exception cref="FormatException">The bytes are not a state of this limiter.</exception>
    public abstract Bucket Restore(ReadOnlySpan<byte> saved, IEnumerable<LedgerEntry>? paged = null);

    /// <summary>A spec and its limiter, with a typed state.</summary>
    internal sealed class With<TState>(LimiterSpec spec, ILimiter<TState> limiter) : SharedLimiter(spec)
        where TState : struct
    {
        public ILimiter<TState> Limiter { get; } = limiter;

        public override Bucket Create(long now) => new Bucket<TState>(this, Limiter.Create(now));

        public override Bucket CreateWith(long remaining, long now) => new Bucket<TState>(this, Limiter.CreateWith(remaining, now));

        public override Bucket Adopt(in LimiterDecision present, WaiterQueue? waiters, RememberedIds? ids, OnChange onChange, long now) =>
            new Bucket<TState>(
                this,
                onChange == OnChange.Reset ? Limiter.Create(now) : Limiter.CreateWith(present.CarriedTo(Limiter.Limit, onChange), now),
                Waiting<TState>.Of(waiters),
                Ledger.Of(ids, null, null));

        public override Bucket Restore(ReadOnlySpan<byte> saved, IEnumerable<LedgerEntry>? paged = null)
        {
            var log = UseLogFormat.Read(ref saved);
            var booked = BucketFormat.SplitBookings(ref saved);
            var ledger = BucketFormat.Split(ref saved, Spec, paged);
            Waiting<TState>? waiting = null;
            if (!booked.IsEmpty)
            {
                waiting = new() { Bookings = Bookings<TState>.Restore(ref booked) };
                saved = booked;
            }

            var bucket = new Bucket<TState>(this, Limiter.Restore(saved), waiting, ledger).RestoredFrom(saved);
            bucket.KeepLog(log is { IsEmpty: true } ? bucket.LogOfOneSecond() : log ?? bucket.GuessLog());
            return bucket;
        }
    }

    private sealed class Maker(LimiterSpec spec) : ILimiterVisitor<SharedLimiter>
    {
        public SharedLimiter Visit<TState>(ILimiter<TState> limiter)
            where TState : struct => new With<TState>(spec, limiter);
    }
}
