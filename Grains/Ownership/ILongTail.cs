using Throttle.Core.Engine;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <summary>Answers rare keys without an activation; see <see cref="BucketGrainOptions.LongTail"/>. Safe for concurrent use.</summary>
internal interface ILongTail
{
    /// <summary>Creates the row of a key that has no entry, if its bucket needs no storage.</summary>
    /// <returns>The key's entry; null if it still has none.</returns>
    OwnedBucket? TryCreateRow(BucketTable table, in BucketCall call);

    /// <summary>Answers as <see cref="IBucketGrain.AcquireEachAsync"/> would; null if the grain must be asked.</summary>
    Task<BucketReply[]>? TryAcquireEachAsync(string ruleId, string key, long[] permits, long rulesVersion, string? caller);

    /// <summary>Answers as <see cref="ITokenBucketGrain.AskEachAsync"/> would; null if the grain must be asked.</summary>
    Task<BucketReply[]>? TryAskEachAsync(string owner, string key, InlineCallWire[] calls);
}
