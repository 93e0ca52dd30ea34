using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// Asks many buckets in one call. There is one in every silo, and a caller reaches the nearest: it answers for the buckets of its own
/// silo, and asks each other silo once for all of its buckets.
/// </summary>
[Alias("throttle.IBatchGrain")]
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IBatchGrain : IGrainWithIntegerKey
{
    /// <summary>Asks every bucket; the calls to one bucket in their order, each on its own.</summary>
    /// <param name="batch">The calls.</param>
    /// <param name="patience">How long a silo that does not answer is waited for. Its buckets have failed then, and no others.</param>
    /// <param name="cancellationToken">Not heeded: what has begun is finished.</param>
    /// <returns>
    /// An answer for each call, in order. One that is <see cref="BucketStatus.Unasked"/> took nothing: its caller asks the bucket's grain.
    /// </returns>
    [Alias("AskEach")]
    ValueTask<BucketReply[]> AskEachAsync(BatchWire batch, TimeSpan patience, CancellationToken cancellationToken = default);

    /// <summary>Tells whether a silo counts as a member of the cluster, but does not answer within a second.</summary>
    /// <param name="owner">The silo, as a <see cref="BucketReply.Owner"/>.</param>
    /// <param name="cancellationToken">Not used, because the question takes a second at most.</param>
    [Alias("IsSilent")]
    [ResponseTimeout(LongCalls.Timeout)]
    ValueTask<bool> IsSilentAsync(int owner, CancellationToken cancellationToken = default);
}
