using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Finds the rules that paid for a repeated request before an edit removed or redirected an <see cref="Rule.Overflow"/>.</summary>
internal sealed class FormerPayers(IBuckets buckets, RequestMatcher matcher, MonotonicClock clock)
{
    // An edit takes a moment to reach every process.
    private static readonly long RepeatableTicks = RequestId.MaxLifetime.Ticks + TimeSpan.TicksPerMinute;

    /// <summary>Whether a request with an id and these calls can have such a payer.</summary>
    public bool MayExist(BucketCall[] calls)
    {
        foreach (ref readonly var call in calls.AsSpan())
        {
            if (call.Set.PastOverflows.Count > 0 && FormerTargetsOf(call).Any())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the payers by the index of the first rule. A payer is null if the request cannot be sent to it any more.</summary>
    public async Task<Dictionary<int, OverflowLink?>> FindAsync(
        ThrottleRequest request, BucketRequests all, CancellationToken cancellationToken)
    {
        var payers = new Dictionary<int, OverflowLink?>();
        var find = new FindRequestOp(all.Once!.Request.Id);
        foreach (var head in all.Calls)
        {
            foreach (var id in FormerTargetsOf(head))
            {
                var target = head.ToBucketOf(id);
                var trace = target.IsToResting
                    ? Answer<RequestTrace>.Stale
                    : await buckets.RunAsync(target, find, cancellationToken).ConfigureAwait(false);
                if (await HasPaidAsync(all, head, id, trace, cancellationToken).ConfigureAwait(false))
                {
                    payers[head.Index] = matcher.TargetOf(head, id, request) is { } payer ? LinkOf(payer, trace) : null;
                    if (trace.IsAnswered)
                    {
                        break;
                    }
                }
            }
        }

        return payers;
    }

    /// <summary>A target that did not tell whether it has paid must not be charged. Its failure answers the request.</summary>
    private static OverflowLink LinkOf(BucketCall payer, Answer<RequestTrace> trace) =>
        new(payer, next: null) { IsChosen = true, Answer = trace.IsAnswered ? null : trace.Without<LimiterDecision>() };

    private async Task<bool> HasPaidAsync(
        BucketRequests all, BucketCall head, string target, Answer<RequestTrace> trace, CancellationToken cancellationToken)
    {
        // A former target that matches the request may have granted it for itself.
        var isAmbiguous = trace.Value.IsGranted && Array.Exists(all.Calls, call => call.Rule.BucketsId == target);
        if (trace.IsAnswered && !isAmbiguous)
        {
            return trace.Value.IsGranted;
        }

        var find = new FindRequestOp(all.Once!.Request.Id);
        var note = (await buckets.RunAsync(head.ToBucket(), find, cancellationToken).ConfigureAwait(false)).Value;
        var targetsThen = head.Set.TargetsSince(head.Rule, note.PassedOnAt + ChangeClock.SameInstantTicks);
        return note.PassedOn != default && (targetsThen.Contains(target) || (isAmbiguous && !head.MayOverflow));
    }

    private IEnumerable<string> FormerTargetsOf(BucketCall head)
    {
        if (head.Rule.Mode != RuleMode.Enforce || !head.Set.HasEverOverflowed(head.Rule))
        {
            return [];
        }

        var present = head.Set.TargetsSince(head.Rule, Ticks.Never);
        return head.Set.TargetsSince(head.Rule, clock.Now - RepeatableTicks).Except(present);
    }
}
