using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>
/// A rate-limiting rule: which requests it matches, how it assigns them to buckets, and how it limits them. Rules with equal contents are
/// equal.
/// </summary>
public sealed record Rule
{
    /// <summary>The id, which is unique in its set: 1 to 100 of the characters <c>[a-z0-9-]</c>.</summary>
    public required string Id { get; init; }

    /// <summary>
    /// The id under which the buckets and overrides of the rule are kept; null for <see cref="Id"/>. A renamed rule names its first id here.
    /// No other rule of the set may have this id, or name it.
    /// </summary>
    public string? Buckets { get; init; }

    /// <summary>The id in the names of the rule's buckets, overrides, holds and leases. A rename does not change it.</summary>
    internal string BucketsId => Buckets ?? Id;

    /// <summary>The conditions, which must all hold. Without any, every request matches.</summary>
    public ValueList<Condition> Match { get; init; } = [];

    /// <summary>
    /// Whether the rule matches no request, and applies only where it is named: by <see cref="ThrottleRequest.Rule"/>, an endpoint, an attribute or
    /// a grain call. Such a rule has no <see cref="Match"/> and no <see cref="InsteadOf"/>.
    /// </summary>
    public bool OnlyByName { get; init; }

    /// <summary>
    /// The attributes whose values determine the bucket, in order. Without any, there is one bucket for all requests. A request that lacks
    /// one of them does not match.
    /// </summary>
    public ValueList<KeyPart> Key { get; init; } = [];

    /// <summary>
    /// The algorithm and its numbers. If the rule has <see cref="Plans"/>, this is the limit of callers without a plan. The rule of a
    /// decision has the limit that applied to the caller.
    /// </summary>
    public required LimiterSpec Limit { get; init; }

    /// <summary>Other limits for the values of an attribute; null for one limit for all. A key that changes its plan keeps its bucket.</summary>
    public Plans? Plans { get; init; }

    /// <summary>The limit, and those of all plans.</summary>
    public IEnumerable<LimiterSpec> AllLimits => Plans?.All is null ? [Limit] : Plans.All.Select(plan => plan.Limit).Prepend(Limit);

    /// <summary>The attribute on which the limit of a caller depends; null if there is one limit for all.</summary>
    internal string? LimitBy => Plans?.By ?? (Limit as FairShareSpec)?.By;

    /// <summary>Whether callers can have different limits, so that each bucket follows the limit of its last caller.</summary>
    internal bool HasOwnLimits => LimitBy is not null || Limit is FixedWindowSpec { BillingDayBy: not null };

    /// <summary>The cost of one unit of a request.</summary>
    public Cost Cost { get; init; } = Cost.One;

    /// <summary>Whether the rule is enforced, only counted, or off.</summary>
    public RuleMode Mode { get; init; } = RuleMode.Enforce;

    /// <summary>
    /// The share of keys for which the rule is enforced, 0 to 100 percent. For all other keys it is a shadow rule. A larger share contains
    /// every smaller one, under every rule, so a key is always in or out.
    /// </summary>
    public int Percent { get; init; } = 100;

    /// <summary>What to do when the bucket cannot answer.</summary>
    public OnError OnError { get; init; } = OnError.Allow;

    /// <summary>How live buckets are carried over when the numbers change.</summary>
    public OnChange OnChange { get; init; } = OnChange.CarryOver;

    /// <summary>How a queue delivers its work. Null for <see cref="Delivery.Default"/>, and for all other algorithms.</summary>
    public Delivery? Deliver { get; init; }

    /// <summary>Where a cluster keeps the buckets; see <see cref="RuleExtensions.IsPersisted"/>.</summary>
    public Durability Durability { get; init; } = Durability.Auto;

    /// <summary>Whether all regions share the buckets. Only possible for a token bucket with one bandwidth.</summary>
    public bool AcrossRegions { get; init; }

    /// <summary>
    /// The ids of rules that do not apply to the requests that this rule matches. A rule that is not enforced does not switch off enforced
    /// rules. Rules cannot replace one another in a circle.
    /// </summary>
    public ValueList<string> InsteadOf { get; init; } = [];

    /// <summary>
    /// The id of the rule that pays a whole request for which this rule lacks permits; null for none. That rule must have the same
    /// <see cref="Key"/>. It then matches no request by itself, as with <see cref="OnlyByName"/>.
    /// </summary>
    public string? Overflow { get; init; }

    /// <summary>Whether clients take permits ahead; see <see cref="RuleExtensions.MayPrefetch"/>.</summary>
    public Prefetch Prefetch { get; init; }

    /// <summary>The override that gave the rule of a decision its <see cref="Limit"/>; null for all other rules.</summary>
    public KeyOverride? Override { get; init; }

    internal ReplicaMark OnReplica { get; init; }

    /// <summary>Whether this process counts in the place of a bucket that cannot answer.</summary>
    internal bool CountsLocally => OnError == OnError.Local || (OnReplica.IsSet && OnError == OnError.Allow && IsShort(Limit));

    /// <summary>
    /// Returns the limit for a caller; see <see cref="RuleSet.RuleFor"/>. If <paramref name="caller"/> is null, it is the first limit that needs
    /// buckets.
    /// </summary>
    internal LimiterSpec LimitFor(string? caller) =>
        caller is null ? AllLimits.FirstOrDefault(limit => limit.HasBuckets, Limit)
        : Plans?.All.FirstOrDefault(plan => string.Equals(plan.Value, caller, StringComparison.Ordinal))?.Limit ?? Limit;

    /// <summary>Returns this rule with a <see cref="LimiterSpec.Lockout"/> on its <see cref="Limit"/>. The limits of plans keep their own.</summary>
    public Rule WithLockout(TimeSpan lockout) => this with { Limit = Limit with { Lockout = lockout } };

    /// <summary><c>per-user: token-bucket: capacity 20, refill 10/s</c>.</summary>
    public override string ToString() => Plans is null ? $"{Id}: {Limit}" : $"{Id}: {Limit}, and {Plans.All.Count} by {Plans.By}";

    /// <summary>A long lockout does not make a limit long.</summary>
    private static bool IsShort(LimiterSpec limit) => limit switch
    {
        { HasBuckets: false } or CreditsSpec or QueueSpec => false,
        ConcurrencySpec or SpacingSpec => true,
        { HasLockout: true } => IsShort(limit with { Lockout = default }),
        _ => limit.RefillTicks <= TimeSpan.TicksPerMinute,
    };
}
