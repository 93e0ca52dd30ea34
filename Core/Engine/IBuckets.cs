using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>The buckets behind a throttle. They are in this process, or in a cluster, where each bucket is a grain.</summary>
/// <remarks>
/// If a bucket cannot answer, the result is <see cref="Answer{TResult}.Failed"/>, not an exception. If the rules have changed since the
/// caller read them, the result may be <see cref="Answer{TResult}.Stale"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IBuckets
{
    /// <summary>
    /// Takes permits from one bucket without waiting, if the bucket can answer at once. This is the fast path for buckets in this process.
    /// </summary>
    /// <param name="call">The bucket and the permits.</param>
    /// <param name="decision">The limiter's answer, when true is returned.</param>
    /// <returns>Whether there is an answer. If not, no permits were taken; call <see cref="AcquireAsync"/> instead.</returns>
    bool TryAcquire(in BucketCall call, out LimiterDecision decision)
    {
        decision = default;
        return false;
    }

    /// <summary>Takes permits from one bucket.</summary>
    /// <param name="call">The bucket and the permits.</param>
    /// <param name="maxWaitTicks">The longest acceptable wait in ticks, 0 or more.</param>
    /// <param name="waitUntilDue">
    /// Whether to complete at the granted instant instead of at once. Cancelling then returns the permits.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken);

    /// <summary>
    /// Takes permits from each of several buckets without waiting. Each call is independent; calls to the same bucket are answered in
    /// order. Calls to remote buckets should travel together.
    /// </summary>
    /// <param name="calls">The buckets and the permits.</param>
    /// <param name="cancellationToken">Cancels the calls. Permits that were already taken are returned.</param>
    /// <returns>One answer for each call, in order.</returns>
    async ValueTask<Answer<LimiterDecision>[]> AcquireEachAsync(BucketCall[] calls, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(calls);
        cancellationToken.ThrowIfCancellationRequested();
        var answers = new Answer<LimiterDecision>[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            // Not cancelled halfway: no call waits, and the earlier ones have already taken permits.
            answers[i] = await AcquireAsync(calls[i], 0, waitUntilDue: false, CancellationToken.None).ConfigureAwait(false);
        }

        return answers;
    }

    /// <summary>
    /// Takes permits from several buckets, all or none. If a bucket fails and its rule says <see cref="Rules.OnError.Allow"/>, the other
    /// buckets still decide.
    /// </summary>
    /// <returns>
    /// One answer for each call, in order. If one refuses, the other answers show the state of their buckets, and no permits are taken.
    /// </returns>
    ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken);

    /// <summary>Runs an operation on one bucket.</summary>
    /// <typeparam name="TResult">The operation's result.</typeparam>
    /// <param name="call">The bucket. Its permits are ignored.</param>
    /// <param name="op">The operation.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The operation may still run.</param>
    ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken);
}
