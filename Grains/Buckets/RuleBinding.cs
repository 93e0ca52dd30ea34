using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Binds a bucket to its rule. It prepares the bucket for the current rules before a call may use it.</summary>
/// <param name="grain">The bucket's grain, whose key contains the id of the rule.</param>
internal sealed class RuleBinding(BucketGrain grain)
{
    private RuleSet? _set;

    // What the limit of the last caller depended on; null if no caller has told it, or if the rule has one limit for all.
    private string? _caller;

    // Whether the bucket, and all further state that the rule needs, are in memory.
    private bool _isPrepared;

    /// <summary>The rule; null if it was removed, needs another kind of grain, or was not looked up yet.</summary>
    public Rule? Rule { get; private set; }

    /// <summary>The version of the rules that last applied to the bucket's state.</summary>
    public long BucketVersion { get; set; }

    /// <summary>The version of the rule set that contains the rule; 0 before the first lookup.</summary>
    public long Version => _set?.Version ?? 0;

    /// <summary>The current rule set of the bucket; null before the first lookup.</summary>
    public RuleSet? Set => _set;

    /// <summary>Whether the bucket can be used by the rules that it last followed.</summary>
    public bool IsPrepared => _isPrepared;

    /// <summary>The versions that have ended state of the bucket's rule, also if that rule was removed.</summary>
    public RuleMarks Marks => _set!.MarksOf(BucketGrainKey.Parse(grain.GrainKey).RuleId);

    /// <summary>Whether the key may have a record that an earlier limit has left. A rule that says <c>durability: memory</c> never looks for one.</summary>
    public bool MayHaveRecord => grain.Context.Silo.Rules.LeftRecords is { IsEmpty: false } left
        && BucketGrainKey.Parse(grain.GrainKey) is var (id, key) && left.MayHaveRecord(id, key, grain.Now)
        && _set?.IndexOfBuckets(id) is >= 0 and var index && _set.Rules[index] is { Durability: Durability.Auto, Limit: not QueueSpec };

    /// <inheritdoc cref="OpContext.Plan"/>
    public LimiterSpec? Plan => Rule?.Override is null ? null : _set!.RuleFor(_set.IndexOf(Rule.Id), BucketGrainKey.Parse(grain.GrainKey).Key, _caller).Limit;

    private RuleSet Current => grain.Context.Silo.Rules.Current;

    /// <summary>
    /// Whether the bucket is ready for the silo's current rules, and these are at least as new as the caller's. If so, it now has the
    /// limit of the key's override, or else that of the caller.
    /// </summary>
    public bool IsReady(long callersVersion, string? caller = null)
    {
        if (!_isPrepared || !IsPresent(callersVersion) || !grain.Context.Owned.IsOpen)
        {
            return false;
        }

        Follow(caller);
        return _isPrepared;
    }

    /// <summary>Whether the bucket follows the silo's current rules, and these are at least as new as the caller's.</summary>
    public bool IsPresent(long callersVersion) => ReferenceEquals(_set, Current) && callersVersion <= _set.Version;

    /// <summary>Continues once the bucket follows rules that are at least as new as the caller's.</summary>
    /// <param name="callersVersion">The version of the caller's rules; 0 if it has none.</param>
    /// <param name="go">The work. It starts without an await after the check.</param>
    /// <param name="otherwise">Returns the answer if the bucket cannot be prepared.</param>
    /// <param name="cancellationToken">Cancels the preparation.</param>
    /// <param name="caller">The value that chooses the caller's limit; null to keep the bucket's limit.</param>
    /// <param name="withoutBucket">Answers a call that the <see cref="FindBucketless"/> limit decides; null if the call needs the bucket anyway.</param>
    /// <exception cref="ArgumentException">There is no such rule, and the caller has no rules.</exception>
    /// <exception cref="SiloUnavailableException">Another silo may own the bucket by now. The caller asks again.</exception>
    public async ValueTask<TResult> WhenReadyAsync<TResult>(
        long callersVersion,
        Func<ValueTask<TResult>> go,
        Func<BucketReply, TResult> otherwise,
        CancellationToken cancellationToken,
        string? caller = null,
        Func<Rule, TResult>? withoutBucket = null)
    {
        if (!grain.Context.Owned.IsOpen)
        {
            throw new SiloUnavailableException(Client.Buckets.CallFailures.NotTheOwner);
        }

        var rules = grain.Context.Silo.Rules;
        await rules.Ready.WaitAsync(cancellationToken);
        while (true)
        {
            // A rule set that this version of Throttle cannot read counts as fetched. The current rules then stay in force. If the set
            // cannot be fetched yet, this is not a failure: the caller asks again while it has time.
            if (callersVersion > Current.Version && !await rules.EnsureAsync(callersVersion, cancellationToken))
            {
                return otherwise(BucketReply.Stale(Current.Version));
            }

            Follow();
            if (withoutBucket is not null && FindBucketless(caller) is { } bucketless)
            {
                return withoutBucket(bucketless);
            }

            Follow(caller);
            if (_isPrepared)
            {
                return await go();
            }

            if (Rule is not { } rule)
            {
                return otherwise(NoRule(callersVersion));
            }

            if (await TryPrepareAsync(rule, cancellationToken) is { } error)
            {
                return otherwise(BucketReply.Failed(error, Version));
            }
        }
    }

    /// <summary>Applies the silo's current rules to the bucket, as far as this is possible at once.</summary>
    public void Follow()
    {
        if (ReferenceEquals(_set, Current))
        {
            return;
        }

        _set = Current;
        if (grain.FindRule() is { } rule && grain.Serves(rule.Limit))
        {
            Apply(rule);
        }
        else
        {
            Rule = null;
            grain.LoseRule();
        }

        grain.OnRules();
    }

    /// <summary>Applies a rule to the bucket, as far as this is possible at once.</summary>
    public void Apply(Rule rule)
    {
        Rule = rule;
        _isPrepared = grain.Bucket is not null && grain.HasStateFor(rule);
        if (grain.Bucket is not null)
        {
            grain.Persistence.Adapt(rule);
        }
    }

    /// <summary>Drops the state in memory. The next call prepares the bucket again.</summary>
    public void Forget() => _isPrepared = false;

    /// <summary>Returns the rule for the grain's key, with the limit of the last caller; null if there is none.</summary>
    public Rule? Find() => Find(_caller);

    /// <summary>
    /// Returns the rule with the key's override or the caller's plan, if that is <c>block</c> or <c>unlimited</c>; otherwise null. Such a limit
    /// answers without the bucket, which keeps its state for the time afterwards.
    /// </summary>
    public Rule? FindBucketless(string? caller)
    {
        var overrides = grain.Context.Silo.Rules.Overrides;
        if (Rule is null || (overrides.Count == 0 && Rule.Plans is null) || _set?.IndexOfBuckets(Rule.BucketsId) is not (>= 0 and var index)
            || BucketGrainKey.IsInline(grain.GrainKey))
        {
            return null;
        }

        // A caller without the rules cannot normalize its key, and must not get past a block by another spelling.
        var key = Rule.NormalizeKey(BucketGrainKey.Parse(grain.GrainKey).Key);
        var chosen = KeyLimit.Choose(new(_set, index), key, caller, overrides, grain.Now, isForBucket: false);
        return chosen.Limit.HasBuckets ? null : chosen;
    }

    /// <summary>Returns the bucket, or a copy of it with the limit of another caller.</summary>
    public Bucket BucketFor(string caller, long now)
    {
        var (bucket, rule) = (grain.Bucket!, Find(KeyLimit.Recall(Rule!, caller, _caller))!);
        bucket = ReferenceEquals(bucket.Spec, rule.Limit) ? bucket : KeyLimit.Follow(bucket.CopyToLookAt(now), rule.Limit, rule.OnChange, now);
        return KeyLimit.WithCycle(bucket, caller, now);
    }

    /// <returns>The reason why the silo has no room for the bucket, or could not read it; otherwise null.</returns>
    private Task<Failure?> TryPrepareAsync(Rule rule, CancellationToken cancellationToken)
    {
        if (grain.Context.Owned.Add(grain.GrainKey, grain.Persistence, isMoved: grain.Persistence.HasArrived || grain.HasMore) is { } full)
        {
            grain.End();
            return Task.FromResult<Failure?>(full);
        }

        return grain.Persistence.MakeAsync(() => PrepareAsync(rule)).InTimeAsync(grain.Context.Silo, cancellationToken);
    }

    private async Task PrepareAsync(Rule rule)
    {
        await grain.Persistence.FindAsync(rule.Limit, rule.IsPersisted());
        rule = RecallCaller(rule);
        if (ReferenceEquals(Rule, rule) && grain.Bucket is not null)
        {
            grain.Persistence.Adapt(rule);
            await grain.PrepareAsync(rule);

            // The rules may have changed in the meantime. The next check then prepares the bucket again.
            _isPrepared = ReferenceEquals(Rule, rule) && grain.Bucket is not null && !grain.Persistence.MustRead && grain.HasStateFor(rule);
        }
    }

    /// <summary>Returns the answer for a bucket without a rule.</summary>
    /// <exception cref="ArgumentException">The caller has no rules.</exception>
    private BucketReply NoRule(long callersVersion)
    {
        if (callersVersion > 0)
        {
            return BucketReply.Stale(Version);
        }

        var id = RuleId();
        throw new ArgumentException(grain.FindRule() switch
        {
            { Limit: QueueSpec } => $"Rule '{id}' is a queue, which lives in an ILeakyBucketGrain; call GetLeakyBucket(\"{id}\", key).",
            { } other => $"Rule '{id}' is a {other.Limit.Algorithm}, which counts permits and holds no work; call GetTokenBucket(\"{id}\", key).AcquireAsync(). "
                + "ILeakyBucketGrain needs a rule from LimitBy.Queue.",
            _ when _set!.IndexOf(id) is >= 0 and var index => $"Rule '{id}' keeps its buckets under the id '{_set.Rules[index].BucketsId}'; use that id in the grain's key.",
            _ => $"There is no rule '{id}' in version {Version} of the rules.",
        });
    }

    private Rule? Find(string? caller)
    {
        var (id, key) = BucketGrainKey.Parse(grain.GrainKey);
        var index = _set!.IndexOfBuckets(id);
        return index < 0 ? null : KeyLimit.Choose(new(_set, index), key, caller, grain.Context.Silo.Rules.Overrides, grain.Now);
    }

    /// <summary>Changes the bucket to the limit that its key has for a caller, and tells it the caller's billing cycle.</summary>
    private void Follow(string? caller)
    {
        FollowLimit(caller);
        if (CallerText.HasCycle(caller) && grain.Bucket is { } bucket)
        {
            KeyLimit.WithCycle(bucket, caller, grain.Now);
        }
    }

    private void FollowLimit(string? caller)
    {
        if (Rule is not { } before)
        {
            return;
        }

        caller = KeyLimit.Recall(before, caller, _caller);
        if (string.Equals(caller, _caller, StringComparison.Ordinal) && before.Override is null && grain.Context.Silo.Rules.Overrides.Count == 0)
        {
            return;
        }

        _caller = caller;
        Rule = grain.FindRule()!;
        if (!ReferenceEquals(Rule, before) && grain.Bucket is { } bucket && !ReferenceEquals(bucket.Spec, Rule.Limit))
        {
            grain.Persistence.Follow(Rule);
            if (!ReferenceEquals(Rule.Override, before.Override))
            {
                // A bucket with an override can refill so slowly that it must be stored, unlike the other buckets of the rule.
                grain.Persistence.Adapt(Rule);
            }
        }
    }

    /// <summary>Recognizes the caller of a restored bucket by the limit. The next caller may have another one, which the bucket then follows.</summary>
    private Rule RecallCaller(Rule rule)
    {
        if (ReferenceEquals(Rule, rule) && rule.Plans is not null && grain.Bucket is { } bucket && bucket.Spec != rule.Limit
            && KeyLimit.PlanOf(_set!.Rules[_set.IndexOf(rule.Id)], bucket) is { } last)
        {
            _caller = last;
            Rule = rule = Find()!;
        }

        return rule;
    }

    private string RuleId() => Rule?.Id ?? BucketGrainKey.Parse(grain.GrainKey).RuleId;
}
