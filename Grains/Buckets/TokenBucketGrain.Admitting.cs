using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <content>The bound on open calls, for limits that come with the call.</content>
internal sealed partial class TokenBucketGrain
{
    ValueTask<BucketReply> ITokenBucketGrain.AskAsync(InlineCallWire call, CancellationToken cancellationToken) =>
        IsFull ? throw Overload() : Track(AskAsync(call, cancellationToken));

    ValueTask<BucketReply[]> ITokenBucketGrain.AskEachAsync(InlineCallWire[] calls, CancellationToken cancellationToken) =>
        IsFull ? throw Overload() : Track(AskEachAsync(calls, cancellationToken));
}
