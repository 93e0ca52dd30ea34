using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Tables;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <content>Waiting callers and ledgers.</content>
internal sealed partial class BucketMap<TState>
{
    /// <summary>Keeps the waiting callers and the ledger of a bucket, and sets their timer. Call it last: the timer may fire at once.</summary>
    private void KeepWaiting(MapStripe stripe, string key, TimedWaiting? timed, Waiting<TState>? waiting, Ledger? ledger)
    {
        if (waiting is { IsEmpty: false } || ledger is { IsEmpty: false })
        {
            timed ??= stripe.Waiting[key] = new(this, stripe, key);
        }
        else if (timed is not null && ReferenceEquals(stripe.TimedOf(key), timed))
        {
            stripe.Waiting.Remove(key);
        }

        timed?.Waiting = waiting;
        timed?.Ledger = ledger;
        if (timed is not null || HasArray)
        {
            Weigh(stripe, key);
        }

        timed?.Arm();
    }

    /// <summary>The waiting callers and the ledger of one bucket, and the timer that serves them. The lock of the stripe guards this object.</summary>
    /// <remarks>
    /// Callers that wait for an instant are served even if their bucket was reset or forgotten. So this object can outlive the bucket.
    /// </remarks>
    private sealed class TimedWaiting(BucketMap<TState> map, MapStripe stripe, string key) : ServeTimer(map.Context, stripe.Lock)
    {
        public Waiting<TState>? Waiting { get; set; }

        public Ledger? Ledger { get; set; }

        /// <summary>Waits for a caller's answer. On cancellation the caller leaves, and those behind it move up.</summary>
        public async Task<Answer<LimiterDecision>> WaitAsync(BucketWaiter waiter, CancellationToken cancellationToken)
        {
            using var registration = cancellationToken.UnsafeRegister((_, token) => Leave(waiter, token), null);
            return await waiter.Task.ConfigureAwait(false);
        }

        /// <summary>Sets the timer for the next event, or ends it if there is none.</summary>
        public void Arm() => Arm(Math.Min(Waiting?.NextDueAt ?? Ticks.Never, Ledger?.NextDueAt ?? Ticks.Never), Ledger?.Ids);

        protected override void Serve()
        {
            NoteRoom(Ledger?.Ids);
            var gone = default(TState);
            var bucket = At(ref gone);
            bucket.Serve();
            map.KeepWaiting(stripe, key, this, bucket.Waiting, bucket.Ledger);
        }

        private void Leave(BucketWaiter waiter, CancellationToken token)
        {
            using (stripe.Lock.Hold())
            {
                var gone = default(TState);
                var bucket = At(ref gone);
                bucket.Leave(waiter, token);
                var isForgotten = !stripe.IsRetired && bucket.IsFresh;
                if (isForgotten)
                {
                    map.Remove(stripe, key, BucketTable<TState>.HashOf(key));
                }

                map.KeepWaiting(stripe, key, this, isForgotten ? null : bucket.Waiting, bucket.Ledger);
            }
        }

        /// <summary>Returns the current bucket. If it was forgotten, its waiting callers need nothing from it.</summary>
        private BucketRef<TState> At(ref TState gone)
        {
            var now = map.Context.Clock.Now;
            var hash = BucketTable<TState>.HashOf(key);
            var own = map.Follow(stripe, key, hash, now);
            ref var state = ref stripe.Table.Find(key, hash);
            if (!Unsafe.IsNullRef(ref state))
            {
                return stripe.At(ref state, own.Shared ?? stripe.Shared, this, now);
            }

            gone = stripe.Limiter.Create(now);
            return new(ref gone, ref Unsafe.NullRef<UseLog>(), stripe.Shared, Waiting, Ledger, now);
        }
    }
}
