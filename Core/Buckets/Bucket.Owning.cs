using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <content>The members with which Throttle's own engines move and store a bucket.</content>
public abstract partial class Bucket
{
    /// <summary>Whether the present limit is a prepaid balance.</summary>
    internal bool IsBalance => Spec is CreditsSpec;

    /// <summary>The ids, the resting limits and the pause; null if there are none.</summary>
    internal Ledger? Ledger { get => field is { IsEmpty: false } ? field : null; set; }

    /// <inheritdoc cref="Ledger.Ids"/>
    internal RememberedIds? Ids => Ledger?.Ids;

    /// <inheritdoc cref="Ledger.Resting"/>
    internal RestingLimits? Resting => Ledger?.Resting;

    /// <inheritdoc cref="Ledger.Pause"/>
    internal Pause? Pause { get => Ledger?.Pause; set => Ledger = Ledger.Of(Ids, Resting, value); }

    /// <summary>The key's balance, whether it rests or not; null if it has none.</summary>
    internal long? Balance => ((Resting?.Balance?.Bucket ?? this) as Bucket<CreditsState>)?.State.Balance;

    /// <summary>Whether the bucket has waiting callers, reservations or prefetched permits, which <see cref="Save"/> leaves out.</summary>
    internal abstract bool HasWaiting { get; }

    /// <summary>The instants of the key's use; empty unless it has a quota.</summary>
    internal abstract UseLog Log { get; }

    /// <summary>An estimate of the memory of the parts that grow; see <see cref="Budgets.MemoryShare"/>.</summary>
    internal abstract long ContentBytes { get; }

    /// <summary>Whether the state refers to an array, so that a plain grant can change <see cref="ContentBytes"/>.</summary>
    internal abstract bool HasArray { get; }

    /// <summary>Whether a call would raise <see cref="ContentBytes"/>.</summary>
    internal abstract bool NeedsRoom(in Demand demand, long now);

    /// <summary>Replaces the <see cref="Log"/>. The bucket keeps it only if its limit is a quota, or if one rests.</summary>
    internal abstract void KeepLog(in UseLog log);

    /// <summary>Saves the <see cref="Log"/> with the permits that are spent ahead; null if it is empty.</summary>
    internal abstract byte[]? SaveLog(long ahead, long now);

    /// <summary>Saves the permits that clients hold, with the exact state of the limiter; null if they hold none.</summary>
    /// <remarks><see cref="Save"/> lowers the level instead, and its bucket cannot take the permits back.</remarks>
    internal abstract byte[]? SavePrefetched();

    /// <summary>Completes a bucket that was just restored with the bytes of <see cref="SavePrefetched"/>.</summary>
    /// <exception cref="FormatException">The bytes have another form.</exception>
    internal abstract void RestorePrefetched(ReadOnlySpan<byte> saved);

    /// <summary>Saves the bookings, with the state that does not count them; null if there are none.</summary>
    /// <remarks><see cref="Save"/> charges their permits instead, and forgets their instants.</remarks>
    internal abstract byte[]? SaveBookings();

    /// <summary>Charges the permits of all bookings now, and forgets their instants.</summary>
    internal abstract void ChargeBookings(long now);

    /// <summary>Returns the bytes of <see cref="Save"/> with the <see cref="Log"/> and the bookings, for this process only.</summary>
    internal byte[] Pack()
    {
        // Only a known request is compared with the start more exactly than by its second.
        var log = Log;
        log.First = Ids is null ? UseLog.SecondOf(log.First) : log.First;
        var saved = log.Save();
        var isOfOneSecond = saved is not null && saved.AsSpan().SequenceEqual(LogOfOneSecond().Save());
        return BucketFormat.Pack(Save(), isOfOneSecond ? UseLogFormat.OneSecond : saved, SaveBookings());
    }

    /// <summary>Returns the log of a state that was full until its latest second.</summary>
    internal UseLog LogOfOneSecond()
    {
        var log = GuessLog();
        log.First = log.Last;
        return log;
    }

    /// <summary>Returns the log for a state that was saved without one: all its use counts as of its latest instant.</summary>
    internal abstract UseLog GuessLog();

    /// <inheritdoc cref="BucketRef{TState}.Used"/>
    internal abstract long Used(long now);

    /// <summary>Counts permits that were used elsewhere. A window counts all of them, and a level as many as it has left.</summary>
    /// <returns>The permits that were counted.</returns>
    internal abstract long Count(long permits, long now);

    /// <summary>Whether the state of the present limit equals a new one, whatever else the bucket remembers.</summary>
    internal abstract bool IsUnused(long now);

    /// <summary>Returns an instant, or a later one that the state has seen.</summary>
    internal abstract long LatestOf(long instant);

    /// <summary>Returns a bucket that has only the state of the present limit. That state counts the booked permits.</summary>
    internal abstract Bucket CopyState();

    /// <summary>Returns a bucket with the state of the present limit, its bookings at their instants, and its prefetched permits.</summary>
    private protected abstract Bucket CopyWithPromises();

    /// <summary>Returns a bucket with the limiter's state some ticks earlier; null if the algorithm cannot move a state.</summary>
    internal abstract Bucket? Earlier(long ticks);

    /// <summary>Takes over the limiter's state of a bucket with an equal limit. Do not use the other bucket again.</summary>
    internal abstract void ContinueFrom(Bucket other);

    /// <summary>Runs an operation.</summary>
    /// <param name="op">The operation.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="context">The facts that the owner tells the operation.</param>
    /// <param name="undo">The operation to run if the change cannot be stored; null if the change stays.</param>
    internal abstract TResult Run<TResult>(IBucketOp<TResult> op, long now, OpContext context, out IBucketOp<bool>? undo);

    /// <summary>Takes a grant back like <see cref="Undo(in Grant, long)"/>, even if the key has left or entered its balance since.</summary>
    internal abstract void Undo(in Grant grant, bool isOfBalance, long now);

    /// <summary>Like <see cref="SaveAhead(long, long)"/>, but can leave out the ids that are stored in pages.</summary>
    internal abstract SavedBucket SaveAhead(long permits, long now, bool isPaged);

    /// <summary>
    /// Whether the bucket <see cref="IsDurable"/>, and a crash would cost at most twice the permits that were spent ahead. Without this margin,
    /// each request that another rule refuses would need two writes.
    /// </summary>
    internal abstract bool IsStoredClosely(long now);

    /// <summary>Takes as many of the permits as are left. They were used elsewhere, so a pause does not hold them back.</summary>
    /// <returns>The permits that were taken.</returns>
    internal long TakeUpTo(long permits, long now)
    {
        if (Pause is not { } pause)
        {
            return Acquire(Math.Clamp(permits, 0, Peek(0, now).Remaining), now).Grant.Permits;
        }

        Pause = null;
        var taken = TakeUpTo(permits, now);
        Pause = pause;
        return taken;
    }

    /// <summary>Returns a copy that shows what the key has under any limit. It lacks the ids, which can be many.</summary>
    internal Bucket CopyToLookAt(long now)
    {
        Peek(0, now);
        var copy = CopyWithPromises();
        if (Resting is not null)
        {
            var withResting = BucketFormat.Write(CopyState().Save(), null, Resting);
            copy.Ledger = Restore(Spec, withResting).Ledger;
        }

        copy.Pause = Pause;
        copy.KeepLog(Log);
        return copy;
    }

    /// <summary>Moves everything but the waiting callers to a new object.</summary>
    internal Bucket Detach()
    {
        var detached = CopyState();
        (detached.Ledger, Ledger) = (Ledger, null);
        detached.KeepLog(Log);
        return detached;
    }
}
