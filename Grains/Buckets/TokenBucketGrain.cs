using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <summary>Holds the authoritative state of one client key under one rule. Orleans keeps at most one activation of it in the cluster.</summary>
/// <remarks>
/// Every algorithm runs here, so an edit of the algorithm moves no state. Only queued work needs a <c>LeakyBucketGrain</c>. The interfaces
/// after <see cref="ITokenBucketGrain"/> are names from before version 0.1.0, without methods of their own.
/// </remarks>
[GrainType("throttle-token-bucket")]
internal sealed class TokenBucketGrain(BucketContext context)
    : BucketGrain(context), ITokenBucketGrain, IConcurrencyGrain, IFixedWindowGrain, ISlidingLogGrain, ISlidingWindowGrain, ISpacingGrain
{
    public override async ValueTask<BucketReply> AcquireAsync(
        long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        using var call = Admit();
        PermitCalls.CheckPermits(permits);

        // Load. At the first call, the owner reads the bucket from storage, or creates a full one. It gives the bucket the limit that the key has now.
        var (reply, failure) = await Owner.ExecuteAsync(
            PermitCalls.Request(Owner, maxWait, rulesVersion, caller),
            (permits, maxWait),
            static (transaction, asked) =>
            {
                var (permits, maxWait) = asked;
                if (transaction.CheckRoom(new(permits, maxWait.Ticks)) is { } noRoom)
                {
                    return noRoom;
                }

                // Refill and decide. A token bucket is a level and the instant at which it had that level. No timer adds permits: the level is
                // min(capacity, level + rate × the time since then), as SteadyRate.TryTake computes it. Nothing is awaited here, so no other call
                // comes between refill and take.
                var decision = transaction.Bucket.Acquire(permits, transaction.Now, maxWait.Ticks);

                // Store. This records the grant. If the rule is persisted, ExecuteAsync then waits until storage covers it.
                transaction.StoreBeforeAnswer(decision.Grant);
                return transaction.Reply(decision);
            },
            cancellationToken);

        // Answer. After a failure the owner takes the grant back, and the rule's on-error decides.
        var answer = failure ?? reply;
        if (rulesVersion == 0)
        {
            PermitCalls.CountDirect(Owner, permits, caller, answer);
        }

        return answer;
    }

    public async ValueTask<BucketReply> AskAsync(InlineCallWire call, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(call);
        var replies = await AskEachAsync([call], cancellationToken);
        var (space, key) = Owner.Key.Name;
        Context.DirectUsage.Count(space, key, call, replies[0]);
        return replies[0];
    }

    public ValueTask<BucketReply[]> AskEachAsync(InlineCallWire[] calls, CancellationToken cancellationToken) =>
        InlineCalls.AnswerAsync(Owner, calls ?? throw new ArgumentNullException(nameof(calls)), cancellationToken);

    public async ValueTask<long?> ChargeAsync(ChargeWire[] charges, long rulesVersion, CancellationToken cancellationToken)
    {
        using var call = Admit(factor: 2);
        ArgumentNullException.ThrowIfNull(charges);
        var (missing, failure) = await Owner.ExecuteAsync(new(rulesVersion), transaction => RegionShare.Charge(Owner, transaction, charges), cancellationToken);

        // Rules that are new enough and lack this one need no charge. After any other failure, the region repeats it.
        return failure is not { } failed || (failed.Status == BucketStatus.Stale && failed.RulesVersion >= rulesVersion)
            ? missing
            : throw new InvalidOperationException(failed.Error ?? Failure.Of(FailureReason.RulesDiffer).ToString());
    }
}
