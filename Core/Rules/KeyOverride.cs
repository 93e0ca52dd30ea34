using System.Globalization;
using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <summary>A limit that replaces that of a rule for one key, or for a pattern of keys.</summary>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Key">
/// The key of the bucket, see <see cref="BucketKey"/>, or a pattern. A star at the end stands for any end, and a star at the start for any
/// start. <c>\*</c> is an ordinary star.
/// </param>
/// <param name="Limit">
/// Other numbers for the algorithm of the rule or of a plan, or <see cref="UnlimitedSpec"/> or <see cref="BlockSpec"/>. A calendar
/// window with the default zone inherits the rule's zone and week start. Name <c>Etc/UTC</c> to count in UTC under any rule.
/// </param>
/// <param name="Note">Who set the override, and why.</param>
/// <param name="Until">The instant at which the override ends by itself; null for never.</param>
public sealed record KeyOverride(string Rule, string Key, LimiterSpec Limit, EditNote Note, DateTimeOffset? Until = null)
{
    /// <summary>The plan whose present limit the key has, whichever plan its requests name; null for a limit of its own.</summary>
    /// <remarks>
    /// With a plan, <see cref="Limit"/> must be <see cref="UnlimitedSpec"/>, and has no effect. Only in the rule of a decision is it the
    /// plan's limit. The override rests while the rule has no such plan.
    /// </remarks>
    public string? Plan { get; init; }

    /// <summary>The stored plans that apply after this override, in order. The store fills them in.</summary>
    internal ValueList<KeptPlan> Then { get; init; } = [];

    /// <summary>Creates an override that puts a key on a plan of its rule, which may be <c>default</c>; see <see cref="Plan"/>.</summary>
    public static KeyOverride OfPlan(string rule, string key, string plan, EditNote note, DateTimeOffset? until = null)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return new(rule, key, new UnlimitedSpec(), note, until) { Plan = plan };
    }

    /// <summary>Whether the override has not ended.</summary>
    /// <param name="now">The current instant in ticks.</param>
    public bool IsInForce(long now) => Until is not { } until || now < until.UtcTicks;

    /// <summary>Explains why a rule cannot have this limit; null if it can. The text continues a sentence.</summary>
    public string? ObstacleIn(Rule rule)
    {
        ArgumentNullException.ThrowIfNull(rule);
        if (rule.Limit is QueueSpec || Limit is QueueSpec)
        {
            return "a queue cannot have overrides";
        }

        if (Plan is not null)
        {
            return PlanNames.ObstacleIn(rule, Plan);
        }

        return Limit.HasBuckets ? ObstacleToAlgorithm(rule) ?? ObstacleToFields(rule) : null;
    }

    /// <summary>Validates the override for the rules in force, and returns it with the key as the rule writes it.</summary>
    /// <exception cref="UnknownRuleException">There is no such rule.</exception>
    /// <exception cref="InvalidRulesException">The override is invalid; the exception lists every fault.</exception>
    public KeyOverride CheckedFor(RuleSet rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        var rule = rules.IndexOf(Rule) is >= 0 and var index ? rules.Rules[index] : throw new UnknownRuleException(Rule, rules);
        var faults = Faults(rule);
        var key = faults.Count == 0 ? KeyPattern.Normalize(rule, Key) : throw new InvalidRulesException(faults);

        // This is not one of the faults, because a stored override must stay readable when the key of its rule changes.
        return KeyPattern.Of(key)?.ObstacleIn(rule) is { } obstacle
            ? throw new InvalidRulesException([new("key", $"Override of '{ShownKey(rule)}': {obstacle}.")])
            : this with { Key = key, Then = [] };
    }

    /// <summary>Returns every fault of the override.</summary>
    /// <param name="rule">The rule that it belongs to; null if the rule is not known.</param>
    public IReadOnlyList<RuleFault> Faults(Rule? rule = null)
    {
        var faults = new List<RuleFault>();
        void Add(string path, string message) => faults.Add(new(path, $"Override of '{ShownKey(rule)}': {message}."));
        OverrideFields.Check(this, Add);
        if (rule is not null && ObstacleIn(rule) is { } obstacle)
        {
            Add(Plan is null ? "limit" : "plan", obstacle);
        }

        return faults;
    }

    /// <summary><c>token-bucket: capacity 20, refill 10/s until 2026-01-01 00:00:00Z, then plan pro</c></summary>
    public override string ToString()
    {
        var limit = Plan is null ? $"{Limit}" : $"plan {Plan}";
        var text = Until is { } until ? string.Create(CultureInfo.InvariantCulture, $"{limit} until {until.UtcDateTime:u}") : limit;
        return this.Beneath() is { } next ? $"{text}, then {next}" : text;
    }

    /// <summary>The same as <see cref="CheckedFor"/>, under the id that the rule keeps through renames.</summary>
    internal KeyOverride StoredFor(RuleSet rules) => CheckedFor(rules) with { Rule = rules.BucketsIdOf(Rule) };

    /// <summary>Returns the algorithms that an override with numbers can have under a rule.</summary>
    internal static string[] AlgorithmsOf(Rule rule) =>
        [.. rule.AllLimits.Where(limit => limit.HasBuckets).Select(limit => limit.Algorithm).Distinct(StringComparer.Ordinal)];

    /// <summary>Returns the limit that the key has under a rule without an obstacle.</summary>
    internal LimiterSpec LimitIn(Rule rule) =>
        Plan is null ? Billing.Inherit(OverrideCalendar.Inherit(Limit, rule), rule) : rule.LimitFor(Plan);

    private string ShownKey(Rule? rule) => ShownText.Of(rule?.ConcealPattern(Key) ?? Key);

    private string? ObstacleToAlgorithm(Rule rule) => AlgorithmsOf(rule) switch
    {
        _ when rule.Limit is FairShareSpec =>
            "the members of a group share its budget, so no other numbers can hold for a key; use unlimited or block",
        { } all when all.Contains(Limit.Algorithm, StringComparer.Ordinal) => null,
        [] => $"the algorithm is {Limit.Algorithm}, and the rule has no buckets; use unlimited or block",
        [var only] => $"the algorithm is {Limit.Algorithm}, and that of the rule is {only}; use {only}, unlimited or block",
        { } all => $"the algorithm is {Limit.Algorithm}, which no plan of the rule has; use {string.Join(", ", all)}, unlimited or block",
    };

    private string? ObstacleToFields(Rule rule) => Limit switch
    {
        _ when !Billing.Fits(Limit, rule) => "billing-day-by and time-zone-by are not those of the rule; leave them out",
        { HasLockout: true } when rule.AcrossRegions => "regions share the buckets of the rule, but not a lockout; leave it out",
        TokenBucketSpec { Bandwidths.Count: > 1 } when rule.AcrossRegions =>
            "there are several bandwidths, and all regions share the buckets of the rule; use one bandwidth",
        _ => null,
    };
}
