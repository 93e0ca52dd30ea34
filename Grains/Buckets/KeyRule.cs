using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <summary>Finds the rule of one key, with the limit of the key's override or its caller's plan. It holds no bucket.</summary>
/// <param name="rules">The silo's rules.</param>
/// <param name="activation">The activation, whose key names the rule.</param>
/// <param name="isQueue">Whether the grain holds queued work, which only the rules of queues need.</param>
internal sealed class KeyRule(ClusterRules rules, IActivation activation, bool isQueue)
{
    private RuleSet? _set;

    // The value that chose the last caller's limit, such as its plan. Null if no caller has named one, or if the rule has one limit for all.
    private string? _caller;

    /// <summary>The rule; null if it was removed, needs the other kind of grain, or was not looked up yet. Calls set it if <see cref="IsInline"/>.</summary>
    public Rule? Rule { get; set; }

    /// <summary>The version of the rules that were last followed; 0 before the first time.</summary>
    public long Version => _set?.Version ?? 0;

    /// <summary>Whether the silo has newer rules than those that were last followed.</summary>
    public bool IsBehind => rules.Ready.IsCompleted && !ReferenceEquals(_set, rules.Current);

    /// <summary>Whether the limit comes with the calls.</summary>
    public bool IsInline { get; } = !isQueue && BucketGrainKey.IsInline(activation.Id.Key.AsSpan());

    public string GrainKey => activation.Id.Key.ToString()!;

    public (string RuleId, string Key) Name { get => field.Key is null ? field = BucketGrainKey.Parse(GrainKey) : field; set; }

    /// <summary>The rules and the caller that were last followed, and their result.</summary>
    public (RuleSet? Set, Rule? Rule, string? Caller) Followed
    {
        get => (_set, Rule, _caller);
        set => (_set, Rule, _caller) = value;
    }

    /// <summary>The versions that have ended state of the rule, also if that rule was removed.</summary>
    public RuleMarks Marks => IsInline ? default : _set!.MarksOf(Name.RuleId);

    /// <summary>The plans of the rule, even under an override; null if it has none.</summary>
    public Plans? Plans => Rule?.Override is null ? Rule?.Plans : _set!.Rules[_set.IndexOf(Rule.Id)].Plans;

    /// <summary>The plan of the last caller; empty for the default, and null if no caller has named one.</summary>
    public string? PlanName => PlanNameOf(_caller);

    /// <summary>The same for another caller.</summary>
    public string? PlanNameOf(string? caller) => Plans is { } plans && CallerText.PlanOf(caller) is { } named ? NameIn(plans, named) : null;

    /// <inheritdoc cref="OpContext.Plan"/>
    public LimiterSpec? PlanOfOp(string? named) => Plans is null
        ? null
        : KeyLimit.PlanOfOp(Rule!, _set!.RuleFor(_set.IndexOf(Rule!.Id), Name.Key, KeyLimit.Recall(Rule, named, _caller)));

    /// <summary>Whether the key may have a record that an earlier limit has left. A rule that says <c>durability: memory</c> never looks for one.</summary>
    public bool MayHaveRecord(long now) => rules.LeftRecords is { IsEmpty: false } left && Name is var (id, key) && left.MayHaveRecord(id, key, now)
        && _set?.IndexOfBuckets(id) is >= 0 and var index && _set.Rules[index] is { Durability: Durability.Auto, Limit: not QueueSpec };

    /// <inheritdoc cref="KeyOverrides.LastChange"/>
    public long LastOverrideChange(long now) =>
        IsInline || rules.Overrides.IsEmpty ? 0 : rules.Overrides.LastChange(Name.RuleId, Name.Key, now);

    /// <summary>Whether the key's overrides have changed since a date, or a late change has given it another limit.</summary>
    public bool HasNewOverrides(long followedAt, long now)
    {
        var changedAt = LastOverrideChange(now);
        if (changedAt > followedAt)
        {
            return true;
        }

        return changedAt > ChangeClock.Unknown && Rule is not null && Find(_caller, now)?.Limit != Rule.Limit;
    }

    /// <inheritdoc cref="LimitHistory.Replay"/>
    public Bucket Replay(Bucket bucket, ref Followed followed, long now, long upTo = Ticks.Never) =>
        !IsInline && PlacedRule.Find(_set!, Name.RuleId) is { } rule
            ? LimitHistory.Replay(bucket, ref followed, rule, Name.Key, _caller, rules.Overrides, now, upTo)
            : bucket;

    /// <summary>Looks the rule up in the silo's current rules.</summary>
    public void FollowRules(long now)
    {
        _set = rules.Current;
        if (!IsInline)
        {
            Rule = Find(_caller, now) is { } rule && rule.Limit is QueueSpec == isQueue ? rule : null;
        }
    }

    /// <summary>Gives the rule the limit that the key has now for its last caller.</summary>
    public void FollowOverrides(long now)
    {
        if (Rule is not null && !IsInline)
        {
            Rule = Find(_caller, now);
        }
    }

    /// <summary>Gives the rule the limit that the key has for a caller.</summary>
    public void FollowCaller(string? caller, long now)
    {
        if (Rule is null || IsInline)
        {
            return;
        }

        caller = KeyLimit.Recall(Rule, caller, _caller);
        if (caller != _caller || Rule.Override is not null || rules.Overrides.Count > 0)
        {
            (_caller, Rule) = (caller, Find(caller, now));
        }
    }

    /// <summary>Recognizes the last caller of a restored bucket: by the plan in its record, or else by its limit.</summary>
    public void RecallCaller(Bucket bucket, string? plan, long now)
    {
        if (Plans is null)
        {
            // The rule may have had plans until an edit that the bucket has missed.
            _caller ??= plan;
            return;
        }

        plan ??= Rule!.Plans is not null && bucket.Spec != Rule.Limit ? KeyLimit.PlanOf(_set!.Rules[_set.IndexOf(Rule.Id)], bucket) : null;
        if (plan is not null && plan != PlanName)
        {
            (_caller, Rule) = (plan, Find(plan, now));
        }
    }

    /// <summary>
    /// Returns the rule with the key's override or the caller's plan, if that is <c>block</c> or <c>unlimited</c>; otherwise null. Such a limit
    /// answers without the bucket, which keeps its state for the time afterwards.
    /// </summary>
    public Rule? FindBucketless(string? caller, long now)
    {
        if (Rule is null || IsInline || (rules.Overrides.Count == 0 && Rule.Plans is null))
        {
            return null;
        }

        // A caller without the rules cannot normalize its key, and must not get past a block by another spelling.
        var chosen = KeyLimit.Choose(new(_set!, _set!.IndexOf(Rule.Id)), Rule.NormalizeKey(Name.Key), caller, rules.Overrides, now, isForBucket: false);
        return chosen.Limit.HasBuckets ? null : chosen;
    }

    /// <summary>Returns the bucket, or a copy of it with the limit of another caller.</summary>
    public Bucket AsSeenBy(string caller, Bucket bucket, long now)
    {
        var rule = Find(KeyLimit.Recall(Rule!, caller, _caller), now)!;
        return KeyLimit.AsSeenBy(caller, bucket, rule.Limit, rule.OnChange, now);
    }

    /// <summary>Checks the number of key values for a caller that does not know the rules, and so could not.</summary>
    public void Check(long callersVersion)
    {
        // Any text is the key of a single attribute.
        if (callersVersion == 0 && (Rule is not { Key.Count: 1 } || IsBehind) && rules is { Ready.IsCompleted: true, Current: var set }
            && Name is var (id, key) && set.IndexOfBuckets(id) is >= 0 and var index)
        {
            KeyValues.Check(set.Rules[index], key);
        }
    }

    /// <summary>Tells a caller without rules why the key has none.</summary>
    public ArgumentException NoRule(long now)
    {
        var id = Name.RuleId;
        return new(Find(_caller, now) switch
        {
            { Limit: QueueSpec } => $"Rule '{id}' is a queue, which lives in an ILeakyBucketGrain; call GetLeakyBucket(\"{id}\", key).",
            { } other => $"Rule '{id}' is a {other.Limit.Algorithm}, which counts permits and holds no work; "
                + $"call GetTokenBucket(\"{id}\", key).DecideAsync(). ILeakyBucketGrain needs a rule from LimitBy.Queue.",
            _ when _set!.IndexOf(id) is >= 0 and var index =>
                $"Rule '{id}' keeps its buckets under the id '{_set.Rules[index].BucketsId}'; use that id in the grain's key.",
            _ => $"There is no rule '{id}' in version {Version} of the rules.",
        });
    }

    private static string NameIn(Plans plans, string named) => plans.All.Any(plan => plan.Value == named) ? named : "";

    private Rule? Find(string? caller, long now)
    {
        var (id, key) = Name;
        var index = _set!.IndexOfBuckets(id);
        return index < 0 ? null : KeyLimit.Choose(new(_set, index), key, caller, rules.Overrides, now);
    }
}
