using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <content>Ends and renews leases, and runs operations on single buckets.</content>
public sealed partial class ThrottleEngine : ILeaseAnswers
{
    /// <inheritdoc/>
    public async ValueTask<bool> EndLeaseAsync(string lease, CancellationToken cancellationToken = default)
    {
        var answer = await ((ILeaseAnswers)this).TryEndLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        return answer.Value;
    }

    /// <inheritdoc/>
    public async ValueTask<DateTimeOffset?> RenewLeaseAsync(string lease, CancellationToken cancellationToken = default)
    {
        var answer = await ((ILeaseAnswers)this).TryRenewLeaseAsync(lease, cancellationToken).ConfigureAwait(false);
        return answer.Value;
    }

    async ValueTask<Answer<bool>> ILeaseAnswers.TryEndLeaseAsync(string lease, CancellationToken cancellationToken)
    {
        var ending = RunOnLeaseAsync(lease, static id => new ReturnOp(new Grant(1, 0, LeaseId: id)), cancellationToken);
        var answers = await ending.ConfigureAwait(false);
        if (answers.Find(static answer => answer.Error is not null).Error is { } error)
        {
            return Answer<bool>.Failed(error);
        }

        return new(answers.Count > 0 && answers.TrueForAll(static answer => answer.Value.IsReturned));
    }

    async ValueTask<Answer<DateTimeOffset?>> ILeaseAnswers.TryRenewLeaseAsync(string lease, CancellationToken cancellationToken)
    {
        var answers = await RunOnLeaseAsync(lease, static id => new RenewOp(id), cancellationToken).ConfigureAwait(false);
        var isLost = answers.Count == 0 || answers.Exists(static answer => answer is { Error: null, Value: null });
        if (isLost)
        {
            return new(null);
        }

        if (answers.Find(static answer => answer.Error is not null).Error is { } error)
        {
            return Answer<DateTimeOffset?>.Failed(error);
        }

        var firstEnd = answers.Min(static answer => answer.Value!.Value);
        return new(Ticks.ToInstant(firstEnd));
    }

    /// <inheritdoc/>
    public async ValueTask<RuleDecision?> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default)
    {
        var shown = await ShowAsync(ruleId, key, cancellationToken).ConfigureAwait(false);
        if (shown is not var (call, answer))
        {
            return null;
        }

        var factor = call.Rule.Limit is LeakyBucketSpec { Adaptive: not null } && answer.Error is null
            ? (await _buckets.RunAsync(call, new FactorOp(null), cancellationToken).ConfigureAwait(false)).Value
            : null;
        return _decisions.AnswerOf(call, answer) with { Factor = factor };
    }

    /// <inheritdoc/>
    public async ValueTask<Answer<TResult>?> RunAsync<TResult>(
        string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default)
    {
        while (CallFor(ruleId, key) is { } call)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var numbered = (IBucketOp<TResult>)(op switch
            {
                CreditOp credit => credit with { Call = RequestNote.NextCall() },
                DebitOp debit => debit with { Call = RequestNote.NextCall() },
                ResetOnceOp reset => reset with { Call = RequestNote.NextCall() },
                _ => (object)op,
            });
            var answer = numbered is IBucketOp<CreditResult> transfer and (CreditOp or DebitOp)
                ? (Answer<TResult>)(object)await BookAsync(call, transfer, cancellationToken).ConfigureAwait(false)
                : await _buckets.RunAsync(call, numbered, cancellationToken).ConfigureAwait(false);
            if (!answer.IsStale)
            {
                _instruments.Usage.Count(ruleId, op is PrefetchOp prefetch ? prefetch.Answered : default);
                return answer;
            }
        }

        return null;
    }

    /// <summary>Runs a credit or a debit under the plan that it names, or else under one that has a balance.</summary>
    private async ValueTask<Answer<CreditResult>> BookAsync(BucketCall call, IBucketOp<CreditResult> op, CancellationToken cancellationToken)
    {
        const string DefaultPlan = "default";
        var (rule, plan) = (call.Set.Rules[call.Index], (op as CreditOp)?.Plan ?? (op as DebitOp)?.Plan);
        string[] plans = [DefaultPlan, .. rule.Plans?.All.Select(one => one.Value) ?? []];
        if (plan is not null && !plans.Contains(plan, StringComparer.Ordinal))
        {
            throw new ArgumentException($"Rule '{rule.Id}' has no plan '{ShownText.Of(plan)}'; use {string.Join(", ", plans)}.", nameof(plan));
        }

        if (await CheckKeyAsync(call, call.Key, cancellationToken).ConfigureAwait(false) is { IsAnswered: false } unanswered)
        {
            return unanswered.Without<CreditResult>();
        }

        // The numbers of an override count under every plan.
        var keepsPlan = plan is null || rule.Plans is null
            || (!rule.LimitFor(plan).HasBuckets
                && KeyLimit.Choose(new(call.Set, call.Index), call.Key, plan, _rules.Overrides, _clock.Now).Override is not null);
        var answer = await _buckets.RunAsync(keepsPlan ? call : call.By(plan), op, cancellationToken).ConfigureAwait(false);
        return plan is null && answer.Value.Outcome == CreditOutcome.NotCredits && Array.Find(plans, one => rule.LimitFor(one) is CreditsSpec) is { } prepaid
            ? await _buckets.RunAsync(call.By(prepaid), op, cancellationToken).ConfigureAwait(false)
            : answer;
    }

    /// <summary>Keeps money from going to a key that no request has. Such a key is fine if it is in use, as after an edit of the rule's key.</summary>
    /// <returns>The bucket's answer if it had to be asked; otherwise an empty answer.</returns>
    private async ValueTask<Answer<Standing>> CheckKeyAsync(BucketCall call, string key, CancellationToken cancellationToken)
    {
        var rule = call.Set.Rules[call.Index];
        if (!rule.AllLimits.Any(limit => limit is CreditsSpec))
        {
            return default;
        }

        var used = await PathGuids.FindUsedKeyAsync(this, call.Set, call.Index, key, cancellationToken).ConfigureAwait(false);
        var obstacle = used is null ? KeyPattern.ObstacleFor(rule, key) : $"requests spell its GUID otherwise; use '{ShownText.Of(used)}'";
        if (obstacle is null)
        {
            return default;
        }

        var standing = await _buckets.RunAsync(call.By(null), new StandingOp(), cancellationToken).ConfigureAwait(false);
        return standing.Value is { IsUsed: false }
            ? throw new ArgumentException($"Rule '{rule.Id}' has no key '{ShownText.Of(key)}': {obstacle}.", nameof(key))
            : standing;
    }

    /// <summary>Reads a bucket's state under the current rules; null when there is no such rule.</summary>
    private async ValueTask<(BucketCall Call, Answer<LimiterDecision> Answer)?> ShowAsync(
        string ruleId, string key, CancellationToken cancellationToken)
    {
        while (CallFor(ruleId, key)?.With(_rules.Overrides, _clock) is { } call)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var answer = await _buckets.RunAsync(call, new PeekOp(0), cancellationToken).ConfigureAwait(false);
            if (!answer.IsStale)
            {
                return (call, answer);
            }
        }

        return null;
    }

    /// <summary>Runs an operation under every rule of a lease. No failure stops the others, because the work goes on.</summary>
    /// <returns>The answers of the enforced rules, or of the shadow rules if none is enforced. Removed rules are left out.</returns>
    private async ValueTask<List<Answer<TResult>>> RunOnLeaseAsync<TResult>(
        string lease, Func<Guid, IBucketOp<TResult>> createOp, CancellationToken cancellationToken)
    {
        // All calls start at once, so that a short lease does not expire behind a silent bucket.
        List<BucketCall> calls = [];
        List<Task<Answer<TResult>>> running = [];
        foreach (var (ruleId, key, leaseId) in LeaseText.Parse(lease))
        {
            if (CallForLease(ruleId, key) is { } call)
            {
                calls.Add(call);
                running.Add(_buckets.RunAsync(call, createOp(leaseId), cancellationToken).AsTask());
            }
        }

        var all = await Task.WhenAll(running).ConfigureAwait(false);
        List<Answer<TResult>> enforced = [];
        List<Answer<TResult>> shadow = [];
        for (var i = 0; i < all.Length; i++)
        {
            if (!all[i].IsStale)
            {
                var answers = ShadowRules.IsShadow(calls[i]) ? shadow : enforced;
                answers.Add(all[i]);
            }
        }

        return enforced.Count > 0 ? enforced : shadow;
    }

    /// <summary>Finds a bucket that grants leases; null when there is no such rule, or it grants none.</summary>
    private BucketCall? CallForLease(string ruleId, string key) =>
        CallForGrant(ruleId, key) is { } call && call.Rule.AllLimits.Any(limit => limit is ConcurrencySpec) ? call : null;

    /// <summary>
    /// Finds a bucket by rule and key; null when there is no such rule. It is the same bucket while an override allows or blocks the key, so
    /// that its leases and permits can come back.
    /// </summary>
    private BucketCall? CallFor(string ruleId, string key)
    {
        ArgumentNullException.ThrowIfNull(ruleId);
        ArgumentNullException.ThrowIfNull(key);
        return CallFor(_rules.Current, ruleId, key);
    }

    /// <summary>Finds the bucket of an earlier grant, whose rule may have been renamed since.</summary>
    private BucketCall? CallForGrant(string bucketsId, string key)
    {
        var set = _rules.Current;
        return CallFor(set, set.RuleIdOf(bucketsId), key);
    }

    private static BucketCall? CallFor(RuleSet set, string ruleId, string key) =>
        set.IndexOf(ruleId) is >= 0 and var index ? new BucketCall(set, index, set.Rules[index].NormalizeKey(key), 0).By(null) : null;
}
