using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Inline;

/// <summary>
/// Buckets with inline limits: the limit comes with each call instead of from a rule. Some protocols need this. The buckets are in this
/// process, or in a cluster, where each bucket is a grain.
/// </summary>
/// <remarks>
/// If a bucket cannot answer, the result is <see cref="Answer{TResult}.Failed"/>, not an exception. Answers are never stale, and calls do
/// not wait for permits. Safe from any number of threads.
/// </remarks>
/// <exception cref="ArgumentException">A part of the call is out of range; no permits were taken.</exception>
public interface IInlineLimits
{
    /// <inheritdoc cref="Engine.IBuckets.HaveOlderOwner"/>
    internal bool HaveOlderOwner => false;

    /// <summary>Calls one bucket, if it can answer at once. This is the fast path for buckets in this process.</summary>
    /// <param name="call">The bucket, and what to do with it.</param>
    /// <param name="decision">The limiter's answer, when true is returned.</param>
    /// <returns>Whether there is an answer. If not, nothing was done; call <see cref="AskAsync"/> instead.</returns>
    bool TryAsk(in InlineCall call, out LimiterDecision decision);

    /// <summary>Calls one bucket.</summary>
    ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default);

    /// <summary>
    /// Calls several buckets. Each call is independent; calls to the same bucket are answered in order. Remote buckets are called at the
    /// same time.
    /// </summary>
    /// <returns>One answer for each call, in order.</returns>
    ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default);
}
