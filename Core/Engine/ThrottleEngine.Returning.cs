using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Core.Engine;

/// <content>Returns permits, and settles holds.</content>
public sealed partial class ThrottleEngine
{
    /// <inheritdoc/>
    public async ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default)
    {
        if (!decision.IsAllowed)
        {
            return true;
        }

        if (decision is { IsOverdue: true, Request: null, Hold: { } hold })
        {
            return await ReturnOverdueAsync(hold, cancellationToken).ConfigureAwait(false);
        }

        if (decision is { IsUnseen: true, Request: null, Hold: { } unused })
        {
            return await ReturnUnusedAsync(unused, decision.Calls, cancellationToken).ConfigureAwait(false);
        }

        if (decision.IsOverdue && !await TryWithdrawExpiredAsync(decision).ConfigureAwait(false))
        {
            return false;
        }

        var isReturned = true;
        var rules = decision.Rules;
        for (var i = rules.Count - 1; i >= 0; i--)
        {
            var answered = rules[i];
            var isFree = answered.Limiter.Grant.Permits == 0;

            // A bucket that took nothing may still know the id of the request.
            var isKnown = answered.Rule.Limit.HasBuckets && decision.Granted?.Find(answered.Rule.BucketsId, answered.Key) is not null;
            isKnown |= answered.PaidBy is not null && decision.Request is not null;
            if ((!isFree || isKnown) && CallToReturn(answered) is { } call)
            {
                var answer = await ReturnAsync(call, answered.Limiter, decision, cancellationToken).ConfigureAwait(false);
                isReturned &= isFree || answer.Value || (call.IsToResting && answer.Error is null);
            }
        }

        // A late caller may lose its turns under a rate.
        return isReturned || decision.IsOverdue;
    }

    /// <returns>False if the request stays charged, so that it would pay twice.</returns>
    private async ValueTask<bool> TryWithdrawExpiredAsync(Decision decision)
    {
        if (decision.Request is not { } request)
        {
            return true;
        }

        var once = new OnceRequest(_buckets, request, decision.Granted);
        var paid = decision.Rules.Where(answer => answer.Limiter.Grant.Permits > 0).Select(answer => CallToReturn(answer));
        var lateTicks = _clock.Now - decision.At.UtcTicks;
        return await once.TryWithdrawExpiredAsync(paid.OfType<BucketCall>(), lateTicks).ConfigureAwait(false);
    }

    /// <returns>False if a bucket has forgotten the request.</returns>
    /// <exception cref="FailureException">A bucket did not answer. It may still take its permits back.</exception>
    private async ValueTask<bool> ReturnOverdueAsync(string hold, CancellationToken cancellationToken)
    {
        var ops = Price(hold, cost: 0, attributes: default).ConvertAll(priced => (priced.Call, priced.Op with { IsOverdue = true }));
        var settled = await SettleAsync(ops, attributes: default, cancellationToken).ConfigureAwait(false);
        if (settled.Select(rule => rule.Error).FirstOrDefault(error => error is not null) is { } failure)
        {
            throw new FailureException(failure);
        }

        return settled.All(rule => rule.Settlement is { IsReturned: true });
    }

    /// <returns>False if a bucket did not answer, or keeps its permits.</returns>
    private async ValueTask<bool> ReturnUnusedAsync(string hold, IReadOnlyList<long> calls, CancellationToken cancellationToken)
    {
        var ops = new List<(BucketCall Call, SettleOp Op)>();
        foreach (var (part, call) in LeaseText.Split(hold).Zip(calls))
        {
            var priced = Price(part, cost: 0, attributes: default);
            ops.AddRange(priced.Select(cancel => (cancel.Call, cancel.Op with { UnusedCall = call })));
        }

        var settled = await SettleAsync(ops, attributes: default, cancellationToken).ConfigureAwait(false);
        return settled.All(rule => rule.Settlement is { IsReturned: true });
    }

    /// <summary>Finds the bucket that granted permits; null if it no longer exists.</summary>
    private BucketCall? CallToReturn(in RuleDecision granted)
    {
        var (rule, call) = (granted.Rule, CallForGrant(granted.Rule.BucketsId, granted.Key));
        if (call?.Rule.Limit is null or QueueSpec or { HasBuckets: false } && (rule.Limit is CreditsSpec || KeyLimit.IsQuota(rule.Limit)))
        {
            return BucketCall.ToResting(_rules.Current, rule, granted.Key);
        }

        // If the key attributes changed, the same key means another bucket. Only a balance stays with its key.
        // Permits of an unlimited plan did not come from the bucket.
        return call is not { } found || (found.Rule.Key != rule.Key && rule.Limit is not CreditsSpec) ? null
            : rule.Limit.HasBuckets ? found : found with { Rule = rule };
    }

    /// <summary>Finds the bucket of a hold. Without its rule, attributes have no price, so such a hold stays open.</summary>
    private BucketCall? CallToSettle(string bucketsId, string key, bool needsPrice)
    {
        var isRuleId = bucketsId.Length is > 0 and <= RuleLimits.MaxIdLength && bucketsId.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');
        return CallForGrant(bucketsId, key) ?? (isRuleId && !needsPrice ? BucketCall.ToResting(_rules.Current, LimitBy.Unlimited(bucketsId), key) : null);
    }

    /// <inheritdoc/>
    public async ValueTask<Decision> ReturnAsync(
        ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        request.Id?.Check();
        var asked = new List<BucketCall>();
        var answers = new List<Answer<LimiterDecision>>();
        var results = new List<(BucketCall Call, RefundResult Result)>();
        var parts = await FindPayersAsync(request, at, cancellationToken).ConfigureAwait(false);

        // A bucket that may refuse the refund comes first, so that no other has paid by then.
        var refunds = new Answer<RefundResult>[parts.Count];
        foreach (var (i, part) in parts.Index().OrderBy(one => OrderOf(one.Item)))
        {
            refunds[i] = await RefundAsync(request, part, cancellationToken).ConfigureAwait(false);
            var isOfOtherRequest = refunds[i].Value.Outcome == OnceOutcome.Late && part.Call.Rule.Mode == RuleMode.Enforce;
            if (isOfOtherRequest && !Array.Exists(refunds, refund => refund.Value.HasPaid))
            {
                throw new ArgumentException(
                    "The id was also used for a request with another 'at'. Send this refund with a new id.", nameof(request));
            }
        }

        foreach (var (part, refund) in parts.Zip(refunds))
        {
            var call = part.Call.Override is { Limit: BlockSpec } ? part.Call.ToBucket().By(part.Call.Caller) : part.Call;
            results.Add((call, refund.Value));
            var peek = new PeekOp(0) { IsLocal = refund.Value.IsLocal };
            var peeking = refund.IsAnswered ? _buckets.RunAsync(call, peek, cancellationToken) : new(refund.Without<LimiterDecision>());
            var level = await peeking.ConfigureAwait(false);
            var shown = level.IsStale ? await ShowAsync(call.Rule.Id, call.Key, cancellationToken).ConfigureAwait(false) : (call, level);
            if (shown is var (present, answer))
            {
                asked.Add(present);
                answers.Add(peek.IsLocal && answer.IsAnswered ? new(answer.Value with { IsLocal = true }) : answer);
            }
        }

        var isRepeated = results.Exists(one => one.Result.Outcome == OnceOutcome.Repeated)
            && results.TrueForAll(one => one.Result.Outcome == OnceOutcome.Repeated || !one.Result.HasPaid)
            && Array.TrueForAll(refunds, refund => refund.Error is null);
        return _decisions.Combine([.. asked], [.. answers]).WithAnswerOfId(null, isRepeated, HasPaid(results));
    }

    /// <summary>A balance remembers requests longest, and a short limit never refuses a refund.</summary>
    private static int OrderOf(RefundPart part) => part switch
    {
        { Op.Payer: RefundPayer.InDoubt } => 0,
        { Call.Rule.Limit: CreditsSpec } => 1,
        _ when RefundPayers.IsLasting(part.Call.Rule.Limit) => 2,
        _ => 3,
    };

    /// <summary>Whether a refund has paid. A rate or a shadow rule must not hide that a balance or a quota took nothing back.</summary>
    private static bool HasPaid(List<(BucketCall Call, RefundResult Result)> results)
    {
        var ranks = results.GroupBy(one => (one.Call.Rule.Mode == RuleMode.Enforce, IsLasting(one.Call)));
        return ranks.MaxBy(rank => rank.Key)?.Any(one => one.Result.HasPaid) == true;

        static bool IsLasting(BucketCall call) => call.Set.Rules[call.Index].AllLimits.Append(call.Rule.Limit).Any(RefundPayers.IsLasting);
    }

    /// <summary>Finds all buckets of a refund before the first one pays.</summary>
    private async Task<List<RefundPart>> FindPayersAsync(ThrottleRequest request, DateTimeOffset? at, CancellationToken cancellationToken)
    {
        var id = request.Id;
        var validAt = at?.UtcTicks ?? _clock.Now;
        var receipt = id is { IsOfRefund: true } ? RequestNote.ReceiptId("refund", id.Text) : default;
        var requestId = id is null ? default : RequestNote.IdOf(id.Text);
        var chosen = await _writtenKeys.MatchEarlierAsync(request, isFree: false, cancellationToken).ConfigureAwait(false);
        RefundPart PartOf(BucketCall call)
        {
            var grantedAt = at is null ? validAt : LocalInstant.ForRule(validAt, call.Rule, chosen.Calls.Select(one => one.Rule));
            var op = new RefundOp(new(call.Permits, grantedAt), receipt, RequestNote.NextCall());
            return new(call, op with { Request = requestId, IsDated = at is not null });
        }

        if (chosen.Failed is { } failed)
        {
            // No bucket pays, so the caller can send the whole refund again.
            return [.. failed.Calls.Zip(failed.Answers, (call, answer) => PartOf(call) with { Error = answer.Error })];
        }

        var parts = await _overflowRefunds.FindAsync(request, [.. chosen.Calls.Select(PartOf)], cancellationToken).ConfigureAwait(false);

        // Rules can share a target.
        return
        [
            .. from same in parts.GroupBy(part => part.Call.Bucket)
               let part = same.First()
               let payer = new RefundPayers(request, part.Call, _rules.Overrides, _clock.Now).Find(part.Op)
               where part.Call.Rule.Limit is not ConcurrencySpec || payer is not (RefundPayer.Present or RefundPayer.Nobody)
               select part with { Op = part.Op with { Payer = payer }, PassedOnBy = [.. same.SelectMany(one => one.PassedOnBy)] },
        ];
    }

    /// <summary>Gives the permits of a request back to one bucket.</summary>
    private async ValueTask<Answer<RefundResult>> RefundAsync(ThrottleRequest request, RefundPart part, CancellationToken cancellationToken)
    {
        var (call, op) = part;
        if (part.Error is { } error)
        {
            return Answer<RefundResult>.Failed(error);
        }

        if (request.Key is not null
            && await CheckKeyAsync(call, call.Key, cancellationToken).ConfigureAwait(false) is { IsAnswered: false } unanswered)
        {
            return unanswered.Without<RefundResult>();
        }

        var refund = await _buckets.RefundAsync(part.ToBucket(), op, cancellationToken).ConfigureAwait(false);
        if (refund.Value.Outcome == OnceOutcome.OtherRequest)
        {
            throw new ArgumentException("The id was used for a refund of another amount. Use a new id for each refund.", nameof(request));
        }

        if (op.Payer == RefundPayer.InDoubt && refund is { IsAnswered: true, Value: { IsKnown: false, Outcome: not OnceOutcome.Late } })
        {
            var advice = op.IsDated ? "at about that time. Use" : "before. Send the 'at' of the request's answer, or use";
            throw new ArgumentException(
                $"Rule '{call.Rule.Id}' does not know the request, and the key had another kind of limit {advice} a credit for a balance.",
                nameof(request));
        }

        Count(call, op.ReturnedBy(refund.Value));
        return refund.IsAnswered && await _overflowRefunds.FreeIdAsync(part, cancellationToken).ConfigureAwait(false) is { } failure
            ? Answer<RefundResult>.Failed(failure)
            : refund;
    }

    /// <summary>Returns a grant, or cancels the request that has it. Leases are not counted, because they always come back.</summary>
    /// <returns>Whether the permits came back.</returns>
    private async ValueTask<Answer<bool>> ReturnAsync(
        BucketCall call, LimiterDecision granted, Decision decision, CancellationToken cancellationToken)
    {
        if (decision is { Request: { } request, IsUnseen: false, IsOverdue: false })
        {
            // By now, the id may name a later request.
            var hold = decision.Granted?.Find(call.Rule.BucketsId, call.Key)?.Hold;
            var cancel = new SettleOp(hold ?? request.Id, Units: 0) { NeedsSecret = hold is not null };
            var settled = await _buckets.RunAsync(call, cancel, cancellationToken).ConfigureAwait(false);
            Count(call, settled.Value.Returned);
            return settled.IsAnswered ? new(settled.Value.Settlement is { IsReturned: true }) : settled.Without<bool>();
        }

        var op = decision switch
        {
            { IsUnseen: true } => ReturnOp.OfUnseen(granted),
            { IsOverdue: true } => ReturnOp.OfOverdue(granted),
            _ => ReturnOp.Of(granted),
        };
        Answer<ReturnResult> answer;
        if (decision.Request is { } unused)
        {
            var cause = decision.IsOverdue ? WithdrawCause.Overdue : WithdrawCause.Refused;
            var returned = await new OnceRequest(_buckets, unused, decision.Granted).WithdrawAsync(call, cause).ConfigureAwait(false);
            answer = new(new(returned.Value > 0, default));
        }
        else
        {
            answer = await _buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        }

        Count(call, answer.Value.IsReturned && granted.Grant.LeaseId == default ? granted.Grant.Permits : 0);
        return answer.IsAnswered ? new(answer.Value.IsReturned) : answer.Without<bool>();
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default)
    {
        if (cost is < 0 or > Limits.MaxPermits)
        {
            throw new ArgumentOutOfRangeException(nameof(cost), cost, $"cost is {cost}; use 0 to {Limits.MaxPermits}.");
        }

        return await SettleAsync(Price(hold, cost, attributes), attributes, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        List<(BucketCall Call, SettleOp Op)> priced, Attributes attributes, CancellationToken cancellationToken)
    {
        var settled = new List<SettledRule>();
        List<ExcessCharges.Excess>? excess = null;
        foreach (var (call, op) in priced)
        {
            var answer = await SettleAsync(call, op, cancellationToken).ConfigureAwait(false);
            if (answer.Value.IsPassedOn || (answer is { Error: null, Value.Settlement: null } && call.IsToResting))
            {
                continue;
            }

            if (answer.Value.IsInWrongTerms)
            {
                throw WrongTerms(call.Rule, nameof(attributes));
            }

            if (call.MayOverflow && answer.Value.Settlement is { Uncharged: > 0 })
            {
                excess ??= [];
                excess.Add(new(settled.Count, call, op, answer.Value));
            }

            Count(call, answer.Value.Returned);
            settled.Add(new(call.Rule, call.Key, answer.Value.Settlement, answer.Value.Present.Remaining, answer.Error) { IsRepeated = answer.Value.IsRepeated });
        }

        if (excess is not null)
        {
            await _excess.ChargeAsync(settled, excess, attributes, cancellationToken).ConfigureAwait(false);
        }

        return settled;
    }

    /// <summary>Settles a hold in one bucket. If its rule has no such buckets any more, the hold may rest.</summary>
    private async ValueTask<Answer<SettleAnswer>> SettleAsync(BucketCall call, SettleOp op, CancellationToken cancellationToken)
    {
        var answer = await _buckets.RunAsync(call, op, cancellationToken).ConfigureAwait(false);
        var mayRest = call is { IsToResting: false, Rule.Limit: QueueSpec or { HasBuckets: false } } && op.Id != GrantedCall.NothingHeld;
        if (!mayRest || answer is not { Error: null, Value: { Settlement: null, IsInWrongTerms: false } })
        {
            return answer;
        }

        var toResting = BucketCall.ToResting(call.Set, call.Rule, call.Key);
        var resting = await _buckets.RunAsync(toResting, op, cancellationToken).ConfigureAwait(false);
        return resting.IsStale ? answer : resting;
    }

    /// <summary>Computes all prices before any bucket is asked, so that a wrong attribute changes nothing.</summary>
    private List<(BucketCall Call, SettleOp Op)> Price(string hold, long? cost, Attributes attributes)
    {
        var ops = new List<(BucketCall Call, SettleOp Op)>();
        foreach (var (ruleId, key, id) in LeaseText.Parse(hold))
        {
            if (CallToSettle(ruleId, key, needsPrice: attributes.Count > 0 && cost != 0) is { Rule: var rule } call)
            {
                var price = rule.IsPricedBy(attributes) ? rule.CostOf(attributes, 1) : (long?)null;
                ops.Add((call, new(id, cost, price) { NeedsSecret = true, FixedPrice = rule.Cost.Terms is { Count: > 0 } ? null : rule.Cost.Permits }));
            }
        }

        if (cost is not null || attributes.Count == 0 || ops.Exists(priced => priced.Op.Price is not null))
        {
            return ops;
        }

        // Unused attributes alone are no error: the rule that they belong to may not have matched this request.
        return ops.FindIndex(priced => priced.Op.FixedPrice is null) is >= 0 and var unpriced
            ? throw WrongTerms(ops[unpriced].Call.Rule, nameof(attributes))
            : ops.ConvertAll(priced => (priced.Call, priced.Op with { HasUnusedAttributes = true }));
    }

    private static ArgumentException WrongTerms(Rule rule, string parameter) => new(
        rule.Cost.Terms is { Count: > 0 } terms
            ? $"Rule '{rule.Id}' computes its cost from attributes that the settlement lacks; send {string.Join(" and ", terms.Select(term => $"'{term.Attribute}'"))}."
            : $"Rule '{rule.Id}' uses none of the settlement's attributes; the hold was estimated with a cost, so settle it with a cost.",
        parameter);

    /// <summary>Counts permits that came back, or were taken if the number is negative.</summary>
    private void Count(in BucketCall call, long returned)
    {
        if (call.IsToResting)
        {
            return;
        }

        if (returned > 0)
        {
            _instruments.CountReturned(call, returned);
        }
        else if (returned < 0)
        {
            _instruments.Usage.Count(call.Rule.Id, new UsageCounts(0, 0, 0, 0, -returned));
        }
    }
}
