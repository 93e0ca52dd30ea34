using Throttle.Client;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Usage;

/// <summary>Counts the calls that applications send straight to the buckets of this silo. Safe for concurrent use.</summary>
/// <remarks>
/// An engine counts its own calls, and sends the version of its rules with them. A direct call has no version, and its caller may have no
/// meter, so the owner counts it.
/// </remarks>
internal sealed class DirectUsage(ClusterRules rules, ThrottleInstruments instruments, IgnoredSettings ignored)
{
    private static readonly string InlineOwner = BucketGrainKey.OwnerOfInline(InlineBucket.Space);

    private readonly InlineUsage _inline = new(instruments.Usage);

    /// <summary>Counts the final reply to a request for permits.</summary>
    public void Count(in DirectRequest request, in BucketReply reply)
    {
        // After a stale reply, the caller asks again.
        if (reply.Status == BucketStatus.Stale || Find(request.BucketsId, request.Key, request.Permits) is not { } call)
        {
            return;
        }

        // The refusal of a direct call is real in every mode.
        var enforced = call.Rule.Mode == RuleMode.Enforce ? call.Rule : call.Rule with { Mode = RuleMode.Enforce };
        var answer = reply.Status == BucketStatus.Answered
            ? new RuleDecision(enforced, call.Key, reply.ToAnswer().Value)
            : new RuleDecision(enforced, call.Key, Failure.Parse(reply.Error));
        instruments.Count(call, answer, isTaken: reply.IsAllowed);
        instruments.Usage.Requests.Count(reply.IsAllowed);
        ignored.Check(call.Rule, request, reply.Status);
    }

    /// <summary>Counts the reply to a call with its own limit, if it came from an <see cref="InlineBucket"/>.</summary>
    public void Count(string owner, string key, InlineCallWire wire, in BucketReply reply)
    {
        if (owner == InlineOwner)
        {
            var call = new InlineCall(InlineBucket.Space, key, Limit: null) { Action = wire.ToAction(), Permits = wire.Permits };
            _inline.Count(call, reply.ToAnswer());
        }
    }

    /// <summary>Counts the permits that an operation has given back. Leases are not counted, because they always come back.</summary>
    public void CountReturned(string bucketsId, string key, object op, long permits)
    {
        var isLease = op is ReturnOp { Grant: var grant } && grant.LeaseId != default;
        if (permits <= 0 || isLease)
        {
            return;
        }

        if (bucketsId == InlineOwner)
        {
            instruments.Usage.CellOf(InlineCall.CountedAs(InlineBucket.Space)).CountReturned(permits);
        }
        else if (Find(bucketsId, key, permits) is { } call)
        {
            instruments.CountReturned(call, permits);
        }
    }

    /// <returns>Null if the silo has no rule with these buckets.</returns>
    private BucketCall? Find(string bucketsId, string key, long permits)
    {
        if (!rules.Ready.IsCompleted)
        {
            return null;
        }

        var set = rules.Current;
        var index = set.IndexOfBuckets(bucketsId);
        return index < 0 ? null : new BucketCall(set, index, key, permits);
    }
}
