using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Grains.Buckets;

/// <summary>Tells the owner which bucket an operation needs.</summary>
/// <param name="RulesVersion">The version of the caller's rules; 0 if it has none.</param>
/// <param name="Caller">The value that chooses the caller's limit; null to keep the bucket's limit.</param>
/// <param name="IsRequest">Whether the operation asks for permits.</param>
/// <param name="Op">The <see cref="IBucketOp{TResult}"/> that the caller has sent, if any.</param>
internal readonly record struct BucketAccess(long RulesVersion, string? Caller = null, bool IsRequest = false, object? Op = null)
{
    /// <summary>Whether the operation changes nothing, so that the bucket also keeps its limit.</summary>
    public bool IsLook => Op is PeekOp;

    /// <summary>Whether <c>block</c> and <c>unlimited</c> answer in place of the bucket. A caller with rules may look behind them.</summary>
    public bool MaySkipBucket => IsRequest || (IsLook && RulesVersion == 0);

    /// <summary>Whether earlier permits come back. They reach their balance or quota even if the rule was removed since.</summary>
    public bool OutlivesRule => RulesVersion > 0 && Op is SettleOp or WithdrawOp or ReturnOp { IsOfBalance: not null }
        or RefundOp { Payer: not RefundPayer.Present };

    /// <summary>Whether such permits may belong to a stored state that a bucket in memory has not read.</summary>
    public bool NeedsRecord(Bucket bucket, Rule? rule, long now) => Op switch
    {
        SettleOp { Id: var id } => (bucket.Ids?.Find(id) ?? bucket.Ids?.FindBySecret(id)) is null,
        ReturnOp { IsOfBalance: { } isOfBalance } op => isOfBalance || MayBeOfRestingQuota(op.Grant, bucket, rule, now),
        RefundOp { IsOfBalance: { } isOfBalance } op => isOfBalance || MayBeOfRestingQuota(op.Grant, bucket, rule, now),
        RefundOp { Payer: not RefundPayer.Present } op =>
            op.Payer is RefundPayer.Balance or RefundPayer.InDoubt || MayBeOfRestingQuota(op.Grant, bucket, rule, now),
        _ => false,
    };

    // A grant of this age has stopped counting in memory, so it can only matter to a quota that rests.
    private static bool MayBeOfRestingQuota(Grant grant, Bucket bucket, Rule? rule, long now) => !bucket.Spec.HasBuckets
        || (grant.LeaseId == default && rule?.Durability == Durability.Auto && now - grant.ValidAt > TimeSpan.TicksPerMinute);
}
