using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// One operation on a bucket, which records its changes here. The owner stores them before the answer. If that fails, grants and changes with an
/// undo are taken back; see <see cref="PendingChange"/>.
/// </summary>
/// <param name="owner">The bucket's owner.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="now">The current instant in ticks.</param>
/// <param name="bucketless">The rule with <c>block</c> or <c>unlimited</c> that answers, if any. The bucket is then a temporary one.</param>
internal sealed class BucketTransaction(BucketOwner owner, Bucket bucket, long now, Rule? bucketless = null)
{
    public Bucket Bucket => bucket;

    public long Now => now;

    /// <summary>The changes; null for none.</summary>
    public List<PendingChange>? Changes { get; private set; }

    public void Record(PendingChange change) => (Changes ??= new(1)).Add(change);

    /// <returns>The reply to a call for whose id, lease or reservation there is no room; otherwise null.</returns>
    public BucketReply? CheckRoom(in Demand demand)
    {
        var failure = bucketless is null ? owner.Contents.Check(owner.Durable.Bucket!, demand, now) : null;
        return failure is null ? null : BucketReply.Failed(failure, owner.Key.Version);
    }

    /// <summary>Records the permits of a decision. A refusal has none, and is answered at once.</summary>
    public void StoreBeforeAnswer(in Grant grant)
    {
        // Most buckets need neither a write nor a count for other regions. A later call of the transaction may bring a limit that does.
        if (grant.Permits > 0 && bucketless is null && owner is not { Durable.Storage: null, Key: { IsInline: false, Rule.AcrossRegions: false } })
        {
            Record(PendingChange.Of(owner.Durable.Bucket!, grant));
        }
    }

    /// <summary>Adds the end of a block to a decision.</summary>
    public LimiterDecision WithEndOfBlock(in LimiterDecision decision) =>
        bucketless is null ? decision : RuleAnswers.WithEndOfBlock(bucketless, decision, owner.Context.Silo.Clock);

    public BucketReply Reply(in LimiterDecision decision)
    {
        // The record must show the refusal before the owner leaves.
        if (!decision.IsAllowed && bucket.Spec.RemembersRefusals)
        {
            owner.Durable.Storage?.Touch(now);
        }

        if (!decision.IsAllowed && bucketless is null)
        {
            owner.Context.Presumptions.CountRefusal(owner, now);
        }

        owner.Direct.NoteCost(decision);
        return owner.Context.Number(owner.Activation.Id, new(WithEndOfBlock(decision), owner.Key.Version, owner.Context.Silo.Owner));
    }
}
