using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Finds the buckets that have paid for a request under rules that have or had an <see cref="Rule.Overflow"/>.</summary>
/// <remarks>
/// A bucket that knows the request decides, and otherwise <see cref="RequestId.PaidBy"/>. Without either, the first rule gets the refund
/// only if no target can have paid.
/// </remarks>
internal sealed class OverflowRefunds(IBuckets buckets, RequestMatcher matcher, KeyOverrides overrides, MonotonicClock clock)
{
    private const string OneRefundEach = "Send one refund to each rule that paid, with that rule as 'rule' and 'paidBy', and a new id.";

    /// <summary>Returns the parts that replace the refunds to the matching rules. Nothing changes yet.</summary>
    /// <exception cref="ArgumentException">The payer is in doubt, or cannot be reached.</exception>
    public async ValueTask<List<RefundPart>> FindAsync(ThrottleRequest request, List<RefundPart> heads, CancellationToken cancellationToken)
    {
        CheckPaidBy(request, heads);
        if (!heads.Exists(HasEverOverflowed))
        {
            return heads;
        }

        var chains = new List<RefundChain>();
        foreach (var head in heads.Where(HasEverOverflowed))
        {
            chains.Add(await TraceAsync(request, head, heads, cancellationToken).ConfigureAwait(false));
        }

        var matched = heads.FindAll(head => HasMatched(head, chains));
        var parts = new List<RefundPart>();
        foreach (var head in matched)
        {
            var chain = chains.Find(one => one.Head == head);
            if (chain is not { Error: null })
            {
                parts.Add(head with { Error = chain?.Error });
            }
            else if (chain.KnownParts() is [_, ..] known)
            {
                CheckSharedPayer(chain, chains);
                parts.AddRange(known);
            }
            else if (FindStated(request.Id?.PaidBy, chain, chains, matched) is { HasPassedOn: false } stated)
            {
                parts.Add(chain.PartOf(stated));
            }
            else
            {
                parts.Add(await InferAsync(request, chain, cancellationToken).ConfigureAwait(false));
            }
        }

        return parts;
    }

    /// <summary>Frees the id in the buckets that passed a request on, if its payer has cancelled it.</summary>
    /// <returns>The reason why the refund should be repeated, or null.</returns>
    public async Task<Failure?> FreeIdAsync(RefundPart paid, CancellationToken cancellationToken)
    {
        if (paid.PassedOnBy.Length == 0)
        {
            return null;
        }

        var find = new FindRequestOp(paid.Op.Request);
        var trace = await buckets.RunAsync(paid.Call.ToBucket(), find, cancellationToken).ConfigureAwait(false);
        var error = trace.Error;
        foreach (var (call, hold) in trace.Value.State == RequestState.Cancelled ? paid.PassedOnBy : [])
        {
            var cancel = new SettleOp(hold, Units: 0) { NeedsSecret = true };
            error ??= (await buckets.RunAsync(call.ToBucket(), cancel, cancellationToken).ConfigureAwait(false)).Error;
        }

        return error;
    }

    private static bool HasEverOverflowed(RefundPart head) => head.Call.Set.HasEverOverflowed(head.Call.Rule);

    private static bool NamesRequest(in ThrottleRequest refund) => refund.Id is { IsGenerated: false };

    private static Failure ErrorOf<T>(in Answer<T> answer) => answer.Error ?? Failure.Of(FailureReason.RulesDiffer);

    private static void CheckPaidBy(ThrottleRequest request, List<RefundPart> heads)
    {
        if (request.Id?.PaidBy is not { } named || named == request.Rule)
        {
            return;
        }

        if (!PayersSince(0).Contains(named))
        {
            var names = string.Join(" or ", PayersSince(Ticks.Never).Distinct().Select(id => $"'{id}'"));
            var advice = heads.Count == 0 ? "no rule matches it" : $"use {names}";
            throw new ArgumentException($"paidBy names no rule that can have paid for this request; {advice}.", nameof(request));
        }

        IEnumerable<string> PayersSince(long instant) => heads.Select(head => head.Call)
            .SelectMany(call => call.Set.TargetsSince(call.Rule, instant).Select(call.Set.RuleIdOf).Prepend(call.Rule.Id));
    }

    /// <summary>Whether a rule matched the request, too. A former target matches only since the edit that removed the overflow.</summary>
    private static bool HasMatched(RefundPart head, List<RefundChain> chains)
    {
        var id = head.Call.Rule.Id;
        var chain = chains.Find(one => one.FindTarget(id) is not null);
        if (chain is null)
        {
            return true;
        }

        var target = chain.FindTarget(id)!;
        var isKnown = chain.First.IsPayer || chain.First.HasPassedOn || target.Trace.HasReceipt;
        if (!isKnown && !head.Op.IsDated && chain.Error is null)
        {
            throw new ArgumentException(
                $"Rule '{chain.First.RuleId}' overflowed into '{id}' before. Send the 'at' of the request's answer.");
        }

        return chain.First.IsPayer && target is { IsPayer: true, Trace.Excess: 0 };
    }

    /// <summary>A balance remembers a request longer than a quota does, but it does not know which rules it has paid for.</summary>
    private static void CheckSharedPayer(RefundChain chain, List<RefundChain> chains)
    {
        if (!chain.MayHideAnotherPayer())
        {
            return;
        }

        var payer = chain.FindPayer()!.RuleId;
        var sharing = chains.FindAll(one => one.Head.Call.Rule.Mode == RuleMode.Enforce && one.FindPayer()?.RuleId == payer);
        if (sharing.Count > 1 && sharing.Contains(chain))
        {
            throw SharedInDoubt(payer);
        }
    }

    /// <summary>Returns the link that the caller names as the payer; null if it names none of this chain.</summary>
    private static RefundLink? FindStated(string? paidBy, RefundChain chain, List<RefundChain> chains, List<RefundPart> matched)
    {
        // An answer names a target if any rule overflowed, so the name of a matching rule speaks for all chains.
        if (matched.Exists(head => head.Call.Rule.Id == paidBy))
        {
            return chain.First;
        }

        var sharing = chains.Count(one => one.FindTarget(paidBy) is not null);
        if (sharing > 1 && chain.FindTarget(paidBy) is not null)
        {
            throw SharedInDoubt(paidBy);
        }

        return chain.FindTarget(paidBy);
    }

    /// <summary>Reads what the first rule and each present or former target know of the request.</summary>
    private async Task<RefundChain> TraceAsync(
        ThrottleRequest request, RefundPart head, List<RefundPart> heads, CancellationToken cancellationToken)
    {
        var (call, op) = head;
        var find = new FindRequestOp(op.Request, op.Id, op.IsDated ? op.Grant.ValidAt : 0);
        var links = new List<RefundLink>();
        Failure? error = null;
        foreach (var id in call.Set.TargetsSince(call.Rule, 0).Prepend(call.Rule.BucketsId))
        {
            var bucket = call.ToBucketOf(id);
            RequestTrace trace = default;
            if (NamesRequest(request) && error is null && !bucket.IsToResting)
            {
                var answer = await buckets.RunAsync(bucket, find, cancellationToken).ConfigureAwait(false);
                error = answer.IsAnswered ? null : ErrorOf(answer);
                trace = answer.Value;
            }

            var priced = links.Count == 0 ? call : matcher.TargetOf(call, id, request);
            var link = new RefundLink(priced ?? bucket, priced is not null, trace);
            if (links.Count == 0 || MayHavePaid(request, links[0], link, heads))
            {
                links.Add(link);
            }
        }

        return new(head, links) { Error = error };
    }

    /// <summary>Whether a present or former target was one at the time of the request.</summary>
    private bool MayHavePaid(ThrottleRequest request, RefundLink first, RefundLink target, List<RefundPart> heads)
    {
        var since = first.HasPassedOn ? first.Trace.PassedOnAt : EarliestOf(request, heads[0].Op);

        // Only a refund that names a request may concern the time before an edit of the same instant.
        since += NamesRequest(request) ? 0 : ChangeClock.SameInstantTicks;
        if (first.Call.Set.TargetsSince(first.Call.Rule, since).Contains(target.Call.Rule.BucketsId))
        {
            return true;
        }

        // An edit takes a moment to reach every process, so a target can also pay shortly after it.
        var mayPayForItself = heads.Exists(head => head.Call.Index == target.Call.Index);
        return mayPayForItself
            ? first is { HasPassedOn: true, Call.MayOverflow: false }
            : target.IsPayer || target.RuleId == request.Id?.PaidBy;
    }

    /// <summary>Returns the earliest instant at which the request can have been paid.</summary>
    private long EarliestOf(in ThrottleRequest request, RefundOp op)
    {
        if (op.IsDated)
        {
            return Math.Min(op.Grant.ValidAt, clock.Now);
        }

        return NamesRequest(request) ? 0 : clock.Now;
    }

    /// <summary>Returns the refund to the first rule, if no target can have paid.</summary>
    private async Task<RefundPart> InferAsync(ThrottleRequest request, RefundChain chain, CancellationToken cancellationToken)
    {
        var isGift = request.Rule is not null && !NamesRequest(request);
        if (isGift || chain.Head.Call.Rule.Mode != RuleMode.Enforce)
        {
            return chain.Head;
        }

        var since = EarliestOf(request, chain.Head.Op);
        foreach (var target in chain.Targets.Select(link => link.Call))
        {
            if (chain.First.HasPassedOn || target.IsToResting || !new RefundPayers(request, target, overrides, clock.Now).ShowsUseOf(since))
            {
                throw InDoubt(request, chain, target);
            }

            var standing = await buckets.RunAsync(target.ToBucket(), new StandingOp(), cancellationToken).ConfigureAwait(false);
            if (!standing.IsAnswered)
            {
                return chain.Head with { Error = ErrorOf(standing) };
            }

            if (standing.Value is not { IsUsed: false })
            {
                throw InDoubt(request, chain, target);
            }
        }

        return chain.Head;
    }

    private static ArgumentException SharedInDoubt(string? target) =>
        new($"Several rules overflow into '{target}', and some may have paid themselves. {OneRefundEach}");

    private static ArgumentException InDoubt(ThrottleRequest request, RefundChain chain, BucketCall target)
    {
        var first = chain.First.RuleId;
        var advice = request.Id?.PaidBy is null
            ? $"Send the 'paidBy' of its answer, or '{first}' as 'paidBy' if it had none."
            : OneRefundEach;
        return new($"No bucket knows whether '{first}' or '{target.Rule.Id}' paid for this request. {advice}", nameof(request));
    }
}
