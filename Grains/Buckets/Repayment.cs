using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Returns or settles permits that were granted earlier. They reach their balance or quota even if the rule was removed since, or no longer reads
/// storage.
/// </summary>
internal sealed class Repayment(BucketGrain grain, ReceivedOp op)
{
    public static bool Is(ReceivedOp op) => op.Op is SettleOp or WithdrawOp or ReturnOp { IsOfBalance: not null };

    public async ValueTask<OpReply> RunAsync(long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        while (true)
        {
            var reply = await grain.Binding.WhenReadyAsync<OpReply?>(
                rulesVersion,
                async () => MayBeStored() && grain.Persistence.AskForRecord() ? null : await new BucketAnswers(grain).RunAsync(op, cancellationToken),
                unasked => OpReply.FromUnasked(unasked),
                cancellationToken,
                caller);
            if (reply is { Status: BucketStatus.Stale } && grain is TokenBucketGrain { Rule: null, Binding.Set: not null })
            {
                reply = await RunWithoutRuleAsync(reply.Value, cancellationToken);
            }

            if (reply is { } answer)
            {
                return answer;
            }
        }
    }

    /// <summary>Whether the permits may belong to a state that the bucket in memory does not have.</summary>
    private bool MayBeStored() => op.Op switch
    {
        SettleOp { Id: var id } => (grain.Bucket!.Ids?.Find(id) ?? grain.Bucket.Ids?.FindBySecret(id)) is null,

        // A grant of this age has stopped counting in memory, so it can only matter to a quota that rests.
        ReturnOp back => back.IsOfBalance == true || !grain.Bucket!.Spec.HasBuckets
            || (back.Grant.LeaseId == default && grain.Rule?.Durability == Durability.Auto && grain.Now - back.Grant.ValidAt > TimeSpan.TicksPerMinute),
        _ => false,
    };

    /// <returns>The reply; null if the bucket has a rule again.</returns>
    private async ValueTask<OpReply?> RunWithoutRuleAsync(OpReply stale, CancellationToken cancellationToken)
    {
        var kept = grain.Persistence;
        if ((grain.Bucket is null || (MayBeStored() && kept.AskForRecord()))
            && await kept.MakeAsync(() => kept.FindAsync(grain.Bucket?.Spec ?? KeyLimit.None, isPersisted: true)).InTimeAsync(grain.Context.Silo, cancellationToken) is { } error)
        {
            return OpReply.FromUnasked(BucketReply.Failed(error, grain.RulesVersion));
        }

        if (grain.Rule is not null)
        {
            return null;
        }

        // Anybody can name a rule that never existed, so such an activation must not stay.
        if (grain.Bucket?.IsFresh(grain.Now) != false)
        {
            grain.End();
            return stale;
        }

        grain.Context.Owned.Add(grain.GrainKey, kept, isMoved: true);
        return grain.Binding.Marks.PurgedAt > grain.Binding.BucketVersion ? stale : await new BucketAnswers(grain).RunAsync(op, cancellationToken);
    }
}
