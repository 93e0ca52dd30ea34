using System.ComponentModel;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>One bucket and the callers that wait for it. Its owner, such as a grain, stores it and tells it the time.</summary>
/// <remarks>
/// <para>A bucket has no clock, no timer and no lock. The owner makes one call at a time, and calls <see cref="Serve"/> at
/// <see cref="NextDueAt"/>. If <c>now</c> is earlier than an instant that the bucket has already seen, the later one counts.</para>
/// <para><b>Writing ahead.</b> If the bucket must survive its owner, the owner checks <see cref="IsDurable"/> after each grant and each
/// renewal, before it answers the caller. This includes a lease that is granted after waiting in line. If the result is false, the owner
/// stores the bytes of <see cref="SaveAhead(long, long)"/>, calls <see cref="ReportStored"/>, and only then answers. So the permits granted before a
/// crash and those granted by the restored bucket are together no more than a bucket that never crashed could grant. Each write spends some
/// permits ahead, so that it lasts for many grants. Those permits are all that a crash can cost.</para>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract partial class Bucket
{
    private protected Bucket()
    {
    }

    /// <summary>The algorithm and its numbers.</summary>
    public abstract LimiterSpec Spec { get; }

    /// <summary>Whether the bucket grants leases. Nobody can tell in advance when a lease will be free.</summary>
    public abstract bool IsLeased { get; }

    /// <summary>The number of callers that wait for this bucket.</summary>
    public abstract int WaiterCount { get; }

    /// <summary>
    /// The next instant, in ticks, at which the owner must call <see cref="Serve"/>: when a waiting caller is due, when a caller in line
    /// reaches its deadline, when a lease ends, or when permits that a client took ahead expire. <see cref="Ticks.Never"/> otherwise.
    /// </summary>
    public abstract long NextDueAt { get; }

    /// <summary>Creates an unused bucket.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A number of the spec is out of range. Validated rules have no such number.</exception>
    public static Bucket Create(LimiterSpec spec, long now) => SharedLimiter.Of(spec).Create(now);

    /// <summary>
    /// Creates a bucket whose whole limit was taken at an instant. Use it when the bucket's past is unknown, to be on the strict side.
    /// Reservations are not included.
    /// </summary>
    public static Bucket CreateSpent(LimiterSpec spec, long at) => CreateWith(spec, 0, at);

    /// <summary>Creates a bucket with a number of permits left.</summary>
    /// <param name="spec">The algorithm and its numbers.</param>
    /// <param name="remaining">The permits left, clamped to 0 to the limit.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <exception cref="ArgumentOutOfRangeException">A number of the spec is out of range.</exception>
    public static Bucket CreateWith(LimiterSpec spec, long remaining, long now) => SharedLimiter.Of(spec).CreateWith(remaining, now);

    /// <summary>
    /// Restores a bucket from the bytes of <see cref="Save"/> or <see cref="SaveAhead(long, long)"/>, with no waiting callers. The bucket assumes that
    /// storage holds these bytes or a stricter state, so <see cref="IsDurable"/> is true at first.
    /// </summary>
    /// <exception cref="FormatException">The bytes are not a state of this algorithm.</exception>
    /// <exception cref="ArgumentOutOfRangeException">A number of the spec is out of range.</exception>
    public static Bucket Restore(LimiterSpec spec, ReadOnlySpan<byte> saved) => SharedLimiter.Of(spec).Restore(saved);

    /// <summary>
    /// Takes all of the permits or none, and answers at once. While callers wait in line for leases, newcomers are refused.
    /// </summary>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="maxWaitTicks">
    /// The longest acceptable delay in ticks, 0 or more. The caller waits on its own, and may return the permits.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The permits or the wait are negative.</exception>
    public abstract LimiterDecision Acquire(long permits, long now, long maxWaitTicks = 0);

    /// <summary>
    /// Answers like <see cref="Acquire"/>, but takes no permits that storage would have to be told of first; see <see cref="IsDurable"/>.
    /// </summary>
    /// <param name="permits">0 or more; 0 asks without taking.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="decision">The answer, if the method returns true.</param>
    /// <returns>Whether the bucket answered. If not, it has not changed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The permits are negative.</exception>
    public abstract bool TryAcquireDurable(long permits, long now, out LimiterDecision decision);

    /// <summary>Returns the answer of <see cref="Peek"/>, unless storage would have to be told before <see cref="Acquire"/> may give it.</summary>
    internal abstract bool TryPeek(long permits, long now, bool mustBeDurable, out LimiterDecision decision);

    /// <summary>
    /// Returns the answer that <see cref="Acquire"/> would give, without taking permits. Returned reservations, which <see cref="Acquire"/>
    /// could reuse, are ignored.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The permits or the wait are negative.</exception>
    public abstract LimiterDecision Peek(long permits, long now, long maxWaitTicks = 0);

    /// <summary>
    /// Takes permits for a caller that waits in this bucket. The caller is answered at once, waits for the instant it was granted, or waits
    /// in line for a lease until its deadline.
    /// </summary>
    /// <param name="permits">0 or more.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="maxWaitTicks">The longest acceptable wait in ticks, 0 or more. With 0 the caller does not wait.</param>
    /// <exception cref="ArgumentOutOfRangeException">The permits or the wait are negative.</exception>
    public abstract BucketWaiter Wait(long permits, long now, long maxWaitTicks);

    /// <summary>Removes a waiting caller. Its reservation is returned, callers behind it move up, and its task is cancelled.</summary>
    /// <param name="waiter">The caller.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <param name="cancellationToken">The token with which the caller's task is cancelled.</param>
    /// <returns>
    /// Whether the caller was removed. It is not when it was already answered, or when its instant has come. In that case it is served now,
    /// because permits may have been granted on top of its reservation.
    /// </returns>
    public abstract bool Leave(BucketWaiter waiter, long now, CancellationToken cancellationToken = default);

    /// <summary>
    /// Serves the waiting callers that are due, in this order: callers whose instant has come, callers in line for which a lease is free,
    /// and finally callers in line whose deadline has passed, which are refused.
    /// </summary>
    public abstract void Serve(long now);

    /// <summary>Runs an operation.</summary>
    /// <typeparam name="TResult">The operation's result.</typeparam>
    /// <param name="op">The operation.</param>
    /// <param name="now">The current time in ticks.</param>
    public abstract TResult Run<TResult>(IBucketOp<TResult> op, long now);

    /// <summary>Returns a grant; see <see cref="ILimiter{TState}.Return"/>. Waiting callers move up.</summary>
    /// <returns>Whether the permits could be returned.</returns>
    public abstract bool Return(in Grant grant, long now);

    /// <summary>
    /// Takes a grant back whose caller never received it. Unlike <see cref="Return"/>, this never makes the bucket grant more than without the
    /// call, however late it comes: permits that may have refilled since stay taken. See <see cref="ILimiter{TState}.UnrefilledOf"/>.
    /// </summary>
    public abstract void Undo(in Grant grant, long now);

    /// <summary>Whether the bucket will always answer like an unused one, has no waiting callers and no reservations.</summary>
    public abstract bool IsFresh(long now);

    /// <summary>The ticks until <see cref="IsFresh"/> if nobody takes more; 0 when it is.</summary>
    public abstract long FreshAfter(long now);

    /// <summary>
    /// Changes the bucket's numbers or its algorithm. If the numbers are equal, nothing changes. If the algorithm is another one, the
    /// remaining permits are carried over, callers in line are told to ask again, and callers that were granted an instant keep it. The
    /// stored state no longer counts; see <see cref="IsDurable"/>.
    /// </summary>
    /// <param name="spec">The algorithm and its numbers.</param>
    /// <param name="onChange">How the bucket's state is carried over.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>The bucket to use from now on. If it is a different object, do not use this one again.</returns>
    /// <exception cref="ArgumentOutOfRangeException">A number of the spec is out of range.</exception>
    public abstract Bucket ChangeTo(LimiterSpec spec, OnChange onChange, long now);

    /// <summary>
    /// Changes the bucket to the limit of a caller, like <see cref="ChangeTo"/>. But a bucket that equals a fresh one becomes a fresh one,
    /// because its owner could have forgotten it already.
    /// </summary>
    /// <returns>The bucket to use from now on.</returns>
    /// <exception cref="ArgumentOutOfRangeException">A number of the spec is out of range.</exception>
    public Bucket Follow(LimiterSpec spec, OnChange onChange, long now) =>
        ReferenceEquals(spec, Spec) ? this : ChangeTo(spec, IsFresh(now) ? OnChange.Reset : onChange, now);

    /// <summary>Returns a copy without the waiting callers and the reservations.</summary>
    public Bucket Copy() => Restore(Spec, Pack());

    /// <summary>
    /// Returns the exact state as bytes for <see cref="Restore"/>. Waiting callers and the holders of reservations are not included. If
    /// clients hold prefetched permits, the state leaves room for them, so that they stay valid.
    /// </summary>
    public abstract byte[] Save();

    /// <summary>
    /// Returns a state for storage in which more permits are spent than in the bucket itself, if the algorithm can do that. Algorithms that
    /// remember instants (sliding log, spacing, concurrency) return the exact state. The bucket does not change. Until
    /// <see cref="ReportStored"/> is called, storage may hold this state or the previous one, so <see cref="IsDurable"/> checks both.
    /// </summary>
    /// <remarks>A failed write may still have reached storage. To be certain again, create another state and store that.</remarks>
    /// <param name="permits">The permits to spend ahead, 0 or more; 0 for the exact state.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <exception cref="ArgumentOutOfRangeException">The permits are negative.</exception>
    public abstract SavedBucket SaveAhead(long permits, long now);

    /// <summary>Reports what storage now holds. A state that was made under other numbers does not count.</summary>
    /// <param name="saved">
    /// The result of <see cref="SaveAhead(long, long)"/>, or null when storage holds no state of this bucket. Report null before storage is cleared.
    /// </param>
    public abstract void ReportStored(SavedBucket? saved);

    /// <summary>
    /// Whether a bucket restored from storage would never grant more than this one. False while storage holds nothing, and after a change
    /// of the numbers until the state is stored again.
    /// </summary>
    public abstract bool IsDurable(long now);
}
