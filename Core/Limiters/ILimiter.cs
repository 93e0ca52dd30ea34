using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace Throttle.Core.Limiters;

/// <summary>
/// A limiting algorithm with its numbers. It is immutable and pure: the caller stores the state of each bucket, and passes the time with
/// every call.
/// </summary>
/// <remarks>
/// <para><c>now</c> is an instant in 100 ns ticks, 0 to <see cref="Time.Ticks.MaxInstant"/>. If it is earlier than an instant that the
/// state has already seen, no time has passed: nothing is refilled and nothing is lost.</para>
/// <para><b>Reservations.</b> A call may be granted a future instant, and pays for it at once. Reservations are made in order: a later call
/// never gets an earlier instant, unless a reservation was returned or the numbers changed. Permits count at the granted instants, so the
/// limit holds there.</para>
/// <para>Several threads may share a limiter. Only one caller at a time may use a state.</para>
/// </remarks>
/// <typeparam name="TState">The state of one bucket.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ILimiter<TState>
    where TState : struct
{
    /// <summary>
    /// The most permits that one call can take, and the number that a fresh bucket holds; 1 to <see cref="Limits.MaxPermits"/>.
    /// </summary>
    long Limit { get; }

    /// <summary>
    /// The permits that the bucket may owe when a settled request cost more than was estimated; 0 when it may not owe any.
    /// </summary>
    long MaxDebt => 0;

    /// <summary>Creates the state of an unused bucket.</summary>
    TState Create(long now);

    /// <summary>Takes <paramref name="cost"/> permits, all or none. A cost of 0 asks without taking, and is always allowed.</summary>
    /// <param name="state">The bucket's state. It changes only when permits are taken or time has passed.</param>
    /// <param name="cost">The permits, 0 or more. A cost above <see cref="Limit"/> is refused for good, without a time to retry.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="maxWaitTicks">The longest acceptable wait in ticks, inclusive; 0 means now or never.</param>
    /// <exception cref="ArgumentOutOfRangeException">The cost is negative.</exception>
    LimiterDecision Acquire(ref TState state, long cost, long now, long maxWaitTicks = 0);

    /// <summary>Returns the answer that <see cref="Acquire"/> would give, without changing the state.</summary>
    LimiterDecision Peek(in TState state, long cost, long now, long maxWaitTicks = 0);

    /// <summary>
    /// Returns permits that <see cref="Acquire"/> granted. The bucket never holds more than a fresh one. If time has made the grant
    /// worthless, because its window is closed or its lease has ended, nothing is returned. The number of permits is that of the grant,
    /// even if the limit has changed since.
    /// </summary>
    /// <remarks>
    /// A reservation can only be returned while it is the latest one. Later reservations were computed on top of it, and returning it
    /// earlier would let two callers run in its place. The owner of a bucket moves its waiting callers up instead, so nothing is lost
    /// there.
    /// </remarks>
    /// <returns>Whether any permits were returned.</returns>
    bool Return(ref TState state, in Grant grant, long now);

    /// <summary>
    /// Returns how many permits of a grant have certainly not refilled since. A level may have been full in the meantime. If all permits of an
    /// old grant were returned, those that have refilled would exist twice.
    /// </summary>
    long UnrefilledOf(in Grant grant, long now) => grant.Permits;

    /// <summary>
    /// Returns permits whose instant of granting is unknown. The newest are returned first, and never more than are missing from a fresh
    /// bucket. Only for buckets without reservations.
    /// </summary>
    /// <param name="state">The bucket's state.</param>
    /// <param name="permits">The permits, 0 or more.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <exception cref="ArgumentOutOfRangeException">The permits are negative.</exception>
    void GiveBack(ref TState state, long permits, long now)
    {
        Limits.CheckCost(permits);
        if (!TryCharge(ref state, -permits, now))
        {
            Return(ref state, new Grant(permits, now), now);
        }
    }

    /// <summary>Undoes the latest reservation exactly, including its rounding. The caller must know that it is the latest one.</summary>
    /// <param name="state">The bucket's state.</param>
    /// <param name="before">A <see cref="Copy"/> of the state from before the reservation.</param>
    /// <param name="grant">The reservation.</param>
    /// <param name="now">The current time in ticks, before the granted instant.</param>
    /// <returns>Whether the reservation was undone.</returns>
    bool UndoNewest(ref TState state, in TState before, in Grant grant, long now) => Return(ref state, grant, now);

    /// <summary>
    /// Copies a state for <see cref="UndoNewest"/>, so that it stays unchanged while the original changes. Algorithms that only need the
    /// grant may return the state itself. For a real copy, use <see cref="Save"/> and <see cref="Restore"/>.
    /// </summary>
    TState Copy(in TState state) => state;

    /// <summary>Converts a bucket's state from other numbers of the same algorithm to these numbers.</summary>
    TState CarryOver(in TState state, ILimiter<TState> previous, OnChange onChange, long now);

    /// <summary>
    /// Creates the state of a bucket that holds <paramref name="remaining"/> permits now. It is used when the algorithm of a rule changes.
    /// </summary>
    /// <param name="remaining">The permits, clamped to 0 to <see cref="Limit"/>.</param>
    /// <param name="now">The current time in ticks.</param>
    TState CreateWith(long remaining, long now);

    /// <summary>Whether the bucket will always answer like an unused one, now and later, so that it can be forgotten.</summary>
    bool IsFresh(in TState state, long now);

    /// <summary>
    /// Spends permits ahead of the calls that will ask for them, so that the stored state stays strict enough for future grants; see
    /// <see cref="IsAtLeastAsStrict"/>. A level can fall to the debt of one whole bucket, and a window can fill up to its limit.
    /// </summary>
    /// <param name="state">The bucket's state; unchanged when false is returned.</param>
    /// <param name="permits">The permits, 0 or more. Fewer are spent if the algorithm cannot count them.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>Whether the algorithm supports this. Those that remember the instants of their grants do not.</returns>
    bool TrySpendAhead(ref TState state, long permits, long now) => false;

    /// <summary>
    /// Charges permits that were granted elsewhere, even if the bucket does not hold them. Its level may fall below zero without limit, and
    /// refills over time. A negative number returns permits that were returned elsewhere, up to a full bucket.
    /// </summary>
    /// <param name="state">The bucket's state; unchanged when false is returned.</param>
    /// <param name="permits">The permits, clamped to <see cref="Limits.MaxPermits"/> either way.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>Whether the algorithm supports this.</returns>
    bool TryCharge(ref TState state, long permits, long now) => false;

    /// <summary>
    /// Returns how long a client may keep permits that it takes now and uses later, in ticks; 0 when the algorithm does not support this.
    /// Permits that were taken earlier count as used when they are taken. The limit must hold all the same at the instants of their use.
    /// </summary>
    /// <remarks>
    /// A level must be able to hold the permits that refill in this time twice. A window counts a permit when it is taken, so the permit must
    /// be used before that window ends.
    /// </remarks>
    long PrefetchTicks(in TState state, long now) => 0;

    /// <summary>
    /// Lowers a level so that it leaves room for permits that clients hold unused. Otherwise the bucket could become full while they hold
    /// them, and grant more than a full bucket together with them. Windows need no such room.
    /// </summary>
    /// <param name="state">The bucket's state.</param>
    /// <param name="permits">The permits that clients hold, 0 or more.</param>
    /// <param name="until">The instant until which the level must leave this room, even if nobody lowers it again.</param>
    /// <param name="now">The current time in ticks.</param>
    void LeaveRoom(ref TState state, long permits, long until, long now)
    {
    }

    /// <summary>
    /// Counts the permits that are missing until the bucket is fresh, rounded up. It is above <see cref="Limit"/> when the bucket is in
    /// debt and the algorithm knows how deep.
    /// </summary>
    long MissingOf(in TState state, long now) => Limit - Peek(state, 0, now).Remaining;

    /// <summary>
    /// Whether a bucket that continues from <paramref name="stored"/> never grants more than one that continues from
    /// <paramref name="actual"/>, if neither is used until now. The comparison is exact, not in whole permits. When the answer is
    /// uncertain, it is false.
    /// </summary>
    bool IsAtLeastAsStrict(in TState stored, in TState actual, long now);

    /// <summary>Returns the state as bytes for <see cref="Restore"/>. Storage holds this format, so it must stay stable.</summary>
    byte[] Save(in TState state);

    /// <summary>Restores the state that <see cref="Save"/> wrote.</summary>
    /// <exception cref="FormatException">The bytes are not a state of this algorithm.</exception>
    TState Restore(ReadOnlySpan<byte> saved);

    /// <summary>Returns a copy of a state that shares nothing with it.</summary>
    internal TState Clone(in TState state) => RuntimeHelpers.IsReferenceOrContainsReferences<TState>() ? Restore(Save(state)) : state;

    /// <summary>Returns 0 if the algorithm lets a caller wait this long behind so many others, or else the ticks until a retry.</summary>
    internal long RetryInsteadOf(long waitTicks, long maxWaitTicks, int ahead) => waitTicks > maxWaitTicks ? waitTicks : 0;

    /// <summary>Counts a call that goes now although there is no room. It then stops counting when any other call of now does.</summary>
    /// <returns>False if the algorithm keeps a debt instead.</returns>
    internal bool TryCountNow(ref TState state, long permits, long now) =>
        this is ICountingLimiter<TState> window && window.TryCount(ref state, permits, now);

    /// <summary>Returns the bytes of the arrays to which a state refers.</summary>
    internal long ArrayBytesOf(in TState state) => 0;

    /// <summary>Whether one more grant would need a larger array.</summary>
    internal bool WouldGrow(in TState state, long now) => false;
}
