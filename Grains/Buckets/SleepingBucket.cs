using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// The row of a bucket that is kept in memory only and is still refilling. It is the owner's state between two activations.
/// Lock it, and check its <see cref="OwnedBucket.Room"/>: without room, it no longer owns the key.
/// </summary>
internal sealed class SleepingBucket(SleepTerms terms, Bucket bucket, long now) : OwnedBucket
{
    // The bucket, or the bytes of its state, which are smaller.
    private object _state = bucket;
    private bool _hasAnswered;

    public SleepTerms Terms { get; } = terms;

    /// <summary>The instant at which the bucket is full again.</summary>
    public long FullAt { get; private set; } = Ticks.Add(now, bucket.FreshAfter(now));

    /// <summary>The instant of the last call that the row has answered, apart from its first; 0 for none.</summary>
    public long RepeatedAt { get; private set; }

    public override bool IsAsleep => true;

    public override string? Caller => Terms.Caller;

    public override long LastRemaining
    {
        get
        {
            lock (this)
            {
                return Room > 0 ? Unpack().Peek(0, Terms.Context.Silo.Clock.Now).Remaining : 0;
            }
        }
    }

    /// <summary>Replaces the bucket by its bytes, if they hold all of it.</summary>
    /// <returns>Their number; 0 if nothing has changed.</returns>
    public int Pack()
    {
        if (_state is not Bucket { HasWaiting: false, Ledger: null } plain)
        {
            return 0;
        }

        var bytes = plain.Save();
        _state = bytes;
        return bytes.Length;
    }

    public Bucket Unpack()
    {
        if (_state is not Bucket unpacked)
        {
            _state = unpacked = Bucket.Restore(Terms.Limit, (byte[])_state);
            unpacked.ReportStored(null);
        }

        return unpacked;
    }

    public override bool TryAcquire(object terms, long permits, long now, out LimiterDecision decision)
    {
        lock (this)
        {
            var answers = Answers(terms);
            decision = answers ? TakeLocked(permits, now) : default;
            return answers;
        }
    }

    public override bool TryPeekLocked(object terms, long permits, long now, out LimiterDecision decision)
    {
        decision = default;
        RepeatedAt = _hasAnswered ? now : 0;
        return Answers(terms) && Unpack().TryPeek(permits, now, mustBeDurable: false, out decision);
    }

    public override LimiterDecision TakeLocked(long permits, long now)
    {
        var decision = Unpack().Acquire(permits, now);
        (FullAt, RepeatedAt, _hasAnswered) = (Ticks.Add(now, decision.ResetAfterTicks), _hasAnswered ? now : 0, true);
        return decision;
    }

    public override bool TryEnd(long now, bool isUrgent) => now >= FullAt && (now - FullAt >= CollectionAge || Unpack().IsFresh(now));

    public override ShardItem? ToItem(string owner, string key, long now)
    {
        if (TryEnd(now, isUrgent: true))
        {
            return null;
        }

        var (unpacked, fullAfter) = (Unpack(), Math.Max(0, FullAt - now));
        var moved = new MovedBucket
        {
            Limit = Terms.Wire,
            State = unpacked.Save(),
            ResetAfterTicks = fullAfter,
            IsPresumed = Terms.Facts.IsPresumed,
            RulesVersion = Terms.Facts.BucketVersion,
            IsStored = true,
        };
        return new(owner, key, moved, unpacked.Peek(0, now).Remaining, FullAt, NeedsGrain: false);
    }

    private bool Answers(object terms) => Room > 0 && Terms.Allow(terms) && Unpack() is { HasWaiting: false, Ledger: null };
}
