using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>The answer of one rule to one request.</summary>
public readonly record struct RuleDecision
{
    // An error or the id of a payer. They exclude each other, and a further field would enlarge the answers of all rules.
    private readonly object? _errorOrPayer;

    /// <summary>Creates a rule's answer from the answer of its limiter.</summary>
    public RuleDecision(Rule rule, string key, LimiterDecision limiter)
    {
        Rule = rule;
        Key = key;
        Limiter = limiter;
    }

    /// <summary>Creates the answer of a rule that could not be asked; <see cref="Rule.OnError"/> decides.</summary>
    public RuleDecision(Rule rule, string key, Failure error)
    {
        Rule = rule;
        Key = key;
        _errorOrPayer = error;
#if DEBUG
        Undecided?.Invoke(this);
#endif
    }

    /// <summary>Receives each answer by <c>on-error</c> in a build with assertions, so that a failed test can show it.</summary>
    internal static Action<RuleDecision>? Undecided { get; set; }

    /// <summary>The rule.</summary>
    public Rule Rule { get; }

    /// <summary>The bucket's key within the rule; see <see cref="BucketKey"/>.</summary>
    public string Key { get; }

    /// <summary>The limiter's answer; the default value when there is an <see cref="Error"/>.</summary>
    public LimiterDecision Limiter { get; }

    /// <summary>The reason why the rule could not be asked, or null.</summary>
    public Failure? Error => _errorOrPayer as Failure;

    /// <summary>
    /// The id of the rule that has paid in place of this one, or null; see <see cref="Rule.Overflow"/>. This rule has then allowed the
    /// request, and granted no permits.
    /// </summary>
    public string? PaidBy
    {
        get => _errorOrPayer as string;
        internal init => _errorOrPayer = value ?? _errorOrPayer;
    }

    /// <summary>
    /// Whether the bucket could not be asked, and the calling process has counted in its place; see <see cref="OnError.Local"/>.
    /// </summary>
    public bool IsLocal => Limiter.IsLocal;

    /// <summary>The current factor of an adaptive bucket, from <see cref="IThrottle.InspectAsync"/>; otherwise null.</summary>
    public Factor? Factor { get; init; }

    /// <summary>Whether this rule alone would allow the request. For a shadow rule: whether it would if it were enforced.</summary>
    public bool IsAllowed => Error is null ? Limiter.IsAllowed : Rule.OnError != OnError.Deny;

    /// <summary>How long to wait before using the granted permits.</summary>
    public TimeSpan Delay => Ticks.ToTimeSpan(Limiter.DelayTicks);

    /// <summary>
    /// How long until a retry would succeed if nobody else asked, or <see cref="Failure.RetryAfter"/> when an <see cref="Error"/> refuses
    /// the request. It is zero when allowed, and when the cost never fits.
    /// </summary>
    public TimeSpan RetryAfter => Error is null ? Ticks.ToTimeSpan(Limiter.RetryAfterTicks) : IsAllowed ? TimeSpan.Zero : Failure.RetryAfter;

    /// <summary>The wait to tell a client; see <see cref="Decision.RetryHint"/>.</summary>
    public TimeSpan RetryHint => HintOf(RetryAfter);

    /// <summary>How long until the bucket is fresh again, if nobody takes more.</summary>
    public TimeSpan ResetAfter => Ticks.ToTimeSpan(Limiter.ResetAfterTicks);

    /// <summary>
    /// How long until more permits remain, if nobody takes any. It is never too short, and may be rounded up to a second. It equals
    /// <see cref="ResetAfter"/> if the answer does not tell an earlier time.
    /// </summary>
    /// <remarks>
    /// A single steady rate always tells it. Sliding windows, sliding logs and several bandwidths tell it when they grant permits, and fair
    /// shares and adaptive buckets when they grant the last one; but not over gRPC, for prefetched permits, or for an id in a cluster.
    /// </remarks>
    public TimeSpan NextPermitAfter => Ticks.ToTimeSpan(Math.Min(Limiter.ResetAfterTicks, Rule?.Limit switch
    {
        not ConcurrencySpec when Limiter.NextPermitSeconds > 0 => Limiter.NextPermitSeconds * Ticks.PerSecond,
        TokenBucketSpec { Bandwidths: [var only] } => NextPermitTicksAt(only.Refill),
        GcraSpec gcra => NextPermitTicksAt(gcra.Rate),
        LeakyBucketSpec { Adaptive: null } leaky => NextPermitTicksAt(leaky.Leak),
        _ => Ticks.Never,
    }));

    /// <summary><c>per-user/42: allowed, 9 of 10 left</c>.</summary>
    public override string ToString() => Rule is null ? "no rule" : $"{Rule.Id}/{Key}: {(Error is { } error ? $"{(IsAllowed ? "allowed" : "refused")} by on-error: {error}" : Limiter.ToString())}";

    /// <summary>The lease that holds the permits, or null when the limiter grants no leases.</summary>
    public string? Lease => Limiter.Grant.LeaseId == default ? null : LeaseText.Format(Rule.BucketsId, Key, Limiter.Grant.LeaseId);

    /// <summary>Whether time brings no permits back. An unused balance counts as fresh, even if it is empty.</summary>
    internal bool NeverResets => Rule?.Limit is CreditsSpec || ResetAfter == TimeSpan.MaxValue;

    /// <summary>Shortens a time of this answer that assumes that every lease runs to its end. Most are returned long before.</summary>
    internal TimeSpan HintOf(TimeSpan bound)
    {
        // A wait beyond the end of all leases is that of a pause.
        if (Rule?.Limit is not ConcurrencySpec || bound > ResetAfter)
        {
            return bound;
        }

        var estimate = TimeSpan.FromSeconds(Math.Max(1, Limiter.NextPermitSeconds));
        return estimate < bound ? estimate : bound;
    }

    /// <summary>At a steady rate, the next permit comes as long before the reset as the other missing ones take.</summary>
    private long NextPermitTicksAt(Rate rate)
    {
        var others = (Int128)Math.Max(0, Limiter.Limit - Limiter.Remaining - 1) * rate.PeriodTicks / rate.Permits;
        return Limiter.ResetAfterTicks < Ticks.Never && others < Limiter.ResetAfterTicks ? Limiter.ResetAfterTicks - (long)others : Ticks.Never;
    }
}
