using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <content>Charges for the permits that other regions have granted.</content>
internal sealed partial class TokenBucketGrain
{
    public ValueTask<long?> ChargeAsync(ChargeWire[] charges, long rulesVersion = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(charges);
        return Binding.WhenReadyAsync<long?>(
            rulesVersion,
            () => ChargeAsync(charges, cancellationToken),
            reply => reply.Status != BucketStatus.Stale ? throw new InvalidOperationException(reply.Error)
                : reply.RulesVersion >= rulesVersion ? null
                : throw new InvalidOperationException(Failure.Of(FailureReason.RulesDiffer).ToString()),
            cancellationToken);
    }

    private async ValueTask<long?> ChargeAsync(ChargeWire[] charges, CancellationToken cancellationToken)
    {
        if (Rule is not { AcrossRegions: true })
        {
            return null;
        }

        var (now, bucket) = (Now, Bucket!);
        Region.Charge(bucket, charges, now);
        DelayDeactivation(now, bucket.FreshAfter(now));
        Touch();

        // After a failure the charge stays in memory. The region repeats it, and the bucket then recognizes it and stores it.
        return await Persistence.ConfirmAsync([PendingChange.Of(OpEffect.SaveFirst)], cancellationToken) is not { } error
            ? (Bucket ?? bucket).Run(new MissingOp(), Now)
            : throw new InvalidOperationException(error.ToString());
    }
}
