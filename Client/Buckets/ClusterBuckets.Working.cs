using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <content>Calls to the work queues of buckets.</content>
internal sealed partial class ClusterBuckets
{
    /// <summary>Makes one call to a work queue. All of these calls are idempotent, so a call without an answer is retried.</summary>
    /// <returns>The reply, or the default value and the reason for the failure.</returns>
    public ValueTask<(TReply? Reply, Failure? Error)> WorkAsync<TReply>(
        BucketCall call, Func<ILeakyBucketGrain, long, CancellationToken, ValueTask<TReply>> ask, CancellationToken cancellationToken)
    {
        var bucket = dispatcher.Grains.Find(call);
        var queue = (ILeakyBucketGrain)bucket.Grain;
        var asking = calls.CallAsync(
            bucket, call.Rule.Id, queue, (grain, token) => ask(grain, call.Set.Version, token), CallRepeat.AfterLoss, cancellationToken);
        return dispatcher.Fair.PassAsync(asking, bucket);
    }

    /// <summary>Updates the rules of this process after a queue has reported that the caller's rules are outdated.</summary>
    /// <returns>Whether the rules changed, so that the caller should match its request again.</returns>
    public async ValueTask<bool> FollowAsync(BucketCall call, long rulesVersion, CancellationToken cancellationToken)
    {
        using var deadline = calls.Deadline(cancellationToken);
        return await dispatcher.Ops.IsOutdatedAsync(call, rulesVersion, deadline.Token).ConfigureAwait(false);
    }
}
