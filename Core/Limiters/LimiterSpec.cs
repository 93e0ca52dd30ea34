using System.ComponentModel;
using System.Text.Json.Nodes;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>An algorithm with its numbers, as written in a rule. Specs with equal numbers are equal.</summary>
public abstract record LimiterSpec
{
    private protected LimiterSpec()
    {
    }

    /// <summary>The algorithm's name in rule files, such as <c>token-bucket</c>.</summary>
    public string Algorithm => Kind.Name;

    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public abstract Algorithm Kind { get; }

    /// <summary>
    /// Whether the answer depends on a bucket. If not, every process knows the answer by itself, and nothing is remembered about any key.
    /// </summary>
    public virtual bool HasBuckets => true;

    /// <summary>
    /// How long a key is refused once it has reached the limit, up to 400 days; zero, the default, for no lockout. Only for token buckets,
    /// GCRA, steady leaky buckets and the three windows. Callers cannot wait for permits under such a limit.
    /// </summary>
    public TimeSpan Lockout { get; init; }

    internal bool HasLockout => Lockout != TimeSpan.Zero;

    /// <summary>
    /// How long after a bucket was completely spent it can be replaced by a fresh one without breaking the limit, in ticks, rounded up. For
    /// levels it is capacity ÷ rate: of an adaptive rate the lowest, and of several bandwidths the longest time. For windows it is the
    /// window, or the longest that its calendar unit can be. For spacing it is one interval for each reservation, one more, and the grace.
    /// For leases it is the lease time. It is at least the <see cref="Lockout"/>.
    /// </summary>
    /// <remarks>
    /// Reservations beyond that instant are not included, except for spacing. A sliding window counts spent permits for up to two windows.
    /// For numbers that no valid rule has, the result is 0 or more. It is <see cref="Ticks.Never"/> when permits do not come back by time.
    /// </remarks>
    public abstract long RefillTicks { get; }

    /// <summary>The most ticks for which permits that were taken still count, also in part.</summary>
    internal virtual long LongestUseTicks => RefillTicks;

    /// <summary>How many permits the limit allows in which time, for the numbers of a valid rule.</summary>
    public abstract Quota Quota { get; }

    /// <summary>
    /// Whether a client may take permits now and use them a little later without breaking the limit; see
    /// <see cref="ILimiter{TState}.PrefetchTicks"/>. The algorithm must support it, and a bucket must need at least twice
    /// <see cref="Limits.MinPrefetchTicks"/> to refill.
    /// </summary>
    public virtual bool CanPrefetch => false;

    /// <summary>Whether buckets that refill in this time can be prefetched.</summary>
    private protected static bool IsSlowEnough(long refillTicks) => refillTicks >= 2 * Limits.MinPrefetchTicks;

    /// <summary><c>token-bucket: capacity 20, refill 10/s</c>. Numbers that equal their defaults are left out.</summary>
    public sealed override string ToString()
    {
        var json = new JsonObject();
        Kind.Write(this, json);
        return json.Count == 0 ? Algorithm : $"{Algorithm}: {string.Join(", ", json.Select(field => $"{field.Key} {field.Value}"))}";
    }

    /// <summary>
    /// The rates at which permits come back steadily. Empty for algorithms that release all permits at once, such as windows.
    /// </summary>
    internal virtual IReadOnlyList<Rate> SteadyRates => [];

    /// <summary>Whether a refused request changes the state, as it makes the member of a group active.</summary>
    internal virtual bool RemembersRefusals => false;

    /// <summary>Creates the limiter and passes it to <paramref name="visitor"/>, which learns the type of its state.</summary>
    /// <param name="visitor">Receives the limiter.</param>
    /// <param name="newLeaseId">
    /// Creates the ids of leases, see <see cref="Concurrency(long, long, Func{Guid})"/>; null for random ids.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range. Validated rules have no such number.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public abstract TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null);

    /// <summary>Passes a limiter to a visitor, with the <see cref="Lockout"/> if there is one.</summary>
    private protected TResult VisitWithLockout<TState, TResult>(ILimiterVisitor<TResult> visitor, ILimiter<TState> limiter)
        where TState : struct => HasLockout ? visitor.Visit(new LockoutLimiter<TState>(limiter, Lockout.Ticks)) : visitor.Visit(limiter);

    /// <summary>Returns the longer of a refill time and the <see cref="Lockout"/>.</summary>
    private protected long AtLeastLockout(long refillTicks) => Math.Max(refillTicks, Lockout.Ticks);
}
