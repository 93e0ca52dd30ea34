using System.Diagnostics;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// The answer of a limiter. All durations are in 100 ns ticks and rounded up, so that a caller who waits that long is never too early.
/// </summary>
/// <remarks>Only the factory methods create answers, so an answer cannot contradict itself.</remarks>
public readonly record struct LimiterDecision
{
    private LimiterDecision(
        bool isAllowed, bool neverFits, long limit, long remaining, long waitTicks, long resetAfterTicks, Grant grant)
    {
        IsAllowed = isAllowed;
        NeverFits = neverFits;
        Limit = limit;
        Remaining = remaining;
        WaitTicks = waitTicks;
        ResetAfterTicks = resetAfterTicks;
        Grant = grant;
    }

    /// <summary>Whether the permits were granted.</summary>
    public bool IsAllowed { get; }

    /// <summary>
    /// Whether waiting cannot help: the cost is more than a bucket can ever hold, or more than is left when permits do not come back by
    /// time.
    /// </summary>
    public bool NeverFits { get; }

    /// <summary>Whether this is a refusal during a pause of the bucket. The flag fits into the padding of this type.</summary>
    internal bool IsPaused { get; init; }

    /// <summary>Whether a bucket in the calling process has answered for the real one. The flag fits into the padding, too.</summary>
    internal bool IsLocal { get; init; }

    /// <summary>The most permits that one call can take.</summary>
    public long Limit { get; }

    /// <summary>The permits that can be taken now, after this decision; 0 to <see cref="Limit"/>.</summary>
    public long Remaining { get; }

    /// <summary>The ticks until the bucket is fresh again if nobody takes more; 0 when it is.</summary>
    public long ResetAfterTicks { get; }

    /// <summary>The granted permits; the default value when refused.</summary>
    public Grant Grant { get; }

    /// <summary>Explains why waiting does not help.</summary>
    internal string NoWaitHelps => Limit == 0 ? "nothing is allowed"
        : IsOfBalance
        ? $"{Remaining} of {Limit} left, and nothing comes back by time"
        : $"above its limit of {Limit}";

    /// <summary>Only a balance never refills, or is as new without being full.</summary>
    private bool IsOfBalance => ResetAfterTicks == Ticks.Never || (ResetAfterTicks == 0 && Remaining < Limit);

    private long WaitTicks { get; }

    /// <summary>
    /// The seconds until <see cref="Remaining"/> grows, rounded up; 0 if not told. Only limiters whose other numbers do not imply it tell it.
    /// A refused lease tells the time until its turn after a pause here. Whole seconds fit into the padding of this type.
    /// </summary>
    internal int NextPermitSeconds { get; init; }

    /// <summary>Returns the same answer with the time until <see cref="Remaining"/> grows.</summary>
    internal LimiterDecision WithNextPermitAfter(long ticks) =>
        this with { NextPermitSeconds = ticks is > 0 and <= int.MaxValue * Ticks.PerSecond ? (int)(((ticks - 1) / Ticks.PerSecond) + 1) : 0 };

    /// <summary>Whether all public properties are equal.</summary>
    public bool Equals(LimiterDecision other) => (IsAllowed, NeverFits, Limit, Remaining, WaitTicks, ResetAfterTicks, Grant)
        == (other.IsAllowed, other.NeverFits, other.Limit, other.Remaining, other.WaitTicks, other.ResetAfterTicks, other.Grant);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(IsAllowed, NeverFits, Limit, Remaining, WaitTicks, ResetAfterTicks, Grant);

    /// <summary>The ticks to wait before using the granted permits; 0 when refused.</summary>
    public long DelayTicks => IsAllowed ? WaitTicks : 0;

    /// <summary>
    /// The ticks until the same call would succeed if nobody else asked. It is at least 1 when refused, and 0 when allowed or when the cost
    /// never fits. The call would not wait, except that a queue assumes the same acceptable wait.
    /// </summary>
    public long RetryAfterTicks => IsAllowed ? 0 : WaitTicks;

    /// <summary><c>allowed, 9 of 10 left</c>, <c>allowed after 1s, 0 of 10 left</c>, <c>refused, retry after 1.5s</c>.</summary>
    public override string ToString() =>
        NeverFits ? $"refused, {NoWaitHelps}"
        : !IsAllowed ? $"refused, retry after {Durations.FormatWait(Math.Max(0, WaitTicks))}"
        : $"allowed{(DelayTicks > 0 ? $" after {Durations.FormatWait(DelayTicks)}" : "")}, {Remaining} of {Limit} left";

    /// <summary>Creates the answer of an allowed call, whose permits may be used from <see cref="Limiters.Grant.ValidAt"/> on.</summary>
    public static LimiterDecision Allowed(long limit, long remaining, long delayTicks, long resetAfterTicks, Grant grant)
    {
        AssertRange(limit, remaining, resetAfterTicks);
        Debug.Assert(delayTicks >= 0, "A delay is not negative.");
        return new(true, false, limit, remaining, delayTicks, resetAfterTicks, grant);
    }

    /// <summary>Whether this is a refusal by a bucket that has fewer permits than these.</summary>
    internal bool Lacks(long permits) => !IsAllowed && Remaining < permits;

    /// <summary>Returns this refusal, or else one of a second with the level of another answer.</summary>
    internal LimiterDecision AsRefusal(in LimiterDecision level) =>
        IsAllowed ? Refused(level.Limit, level.Remaining, Ticks.PerSecond, level.ResetAfterTicks) : this;

    /// <summary>Returns the same answer with another grant.</summary>
    internal LimiterDecision With(in Grant grant) =>
        new(IsAllowed, NeverFits, Limit, Remaining, WaitTicks, ResetAfterTicks, grant) { IsLocal = IsLocal };

    /// <summary>Returns an allowed answer as it is later, when at most so many ticks are left of its delay.</summary>
    internal LimiterDecision WithDelayLeft(long ticks)
    {
        var passed = Math.Max(0, DelayTicks - Math.Max(0, ticks));
        return passed == 0
            ? this
            : Allowed(Limit, Remaining, DelayTicks - passed, Math.Max(0, ResetAfterTicks - passed), Grant) with { IsLocal = IsLocal };
    }

    /// <summary>Returns the decision with more permits left, because some have come back.</summary>
    internal LimiterDecision Plus(long permits) =>
        new(IsAllowed, NeverFits, Limit, Math.Max(Remaining, Math.Min(Limit, Remaining + permits)), WaitTicks, ResetAfterTicks, Grant)
        {
            IsLocal = IsLocal,
        };

    /// <summary>
    /// Returns the answer as it is when the granted instant has come. That instant may have become earlier in the meantime.
    /// </summary>
    public LimiterDecision WhenDue(long validAt) =>
        new(IsAllowed, NeverFits, Limit, Remaining, 0, Math.Max(0, ResetAfterTicks - DelayTicks), Grant with { ValidAt = validAt })
        {
            IsLocal = IsLocal,
        };

    /// <summary>
    /// Converts the remaining permits to another algorithm with this limit. The caller handles <see cref="OnChange.Reset"/>.
    /// </summary>
    internal long CarriedTo(long limit, OnChange onChange) => onChange switch
    {
        OnChange.Proportional when Limit > 0 => (long)((Int128)Remaining * limit / Limit),
        OnChange.Additive => Math.Min(limit, Remaining + Math.Max(0, limit - Limit)),
        OnChange.KeepUse => Math.Clamp(Remaining + Math.Min(0, limit - Limit), 0, limit),
        _ => Math.Min(limit, Remaining),
    };

    /// <summary>Creates a refusal until <paramref name="retryAfterTicks"/> have passed; at least 1.</summary>
    public static LimiterDecision Refused(long limit, long remaining, long retryAfterTicks, long resetAfterTicks)
    {
        AssertRange(limit, remaining, resetAfterTicks);
        ArgumentOutOfRangeException.ThrowIfLessThan(retryAfterTicks, 1);
        return new(false, false, limit, remaining, retryAfterTicks, resetAfterTicks, default);
    }

    /// <summary>Creates a refusal that waiting cannot change: the cost is above the limit, or permits do not come back by time.</summary>
    public static LimiterDecision TooLarge(long limit, long remaining, long resetAfterTicks)
    {
        AssertRange(limit, remaining, resetAfterTicks);
        return new(false, true, limit, remaining, 0, resetAfterTicks, default);
    }

    [Conditional("DEBUG")]
    private static void AssertRange(long limit, long remaining, long resetAfterTicks)
    {
        Debug.Assert(remaining >= 0 && remaining <= limit, "Remaining is 0 to the limit.");
        Debug.Assert(resetAfterTicks is >= 0 and <= Ticks.Never, "A reset is not negative.");
    }
}
