using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>Buckets that may cost a message, and therefore take whole requests, with their shadow rules.</summary>
internal interface IDistantBuckets
{
    /// <summary>Stands in for the answer of a shadow rule that nobody waited for. It is compared by reference.</summary>
    static Failure Late { get; } = Failure.Of(FailureReason.NoAnswer);

    /// <summary>Takes the permits of one request, all or none, if all of its buckets answer at once.</summary>
    /// <returns>Whether there are answers. If not, no permits were taken.</returns>
    bool TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers);

    /// <summary>Answers requests that do not wait, as if one came after the other. Each takes all of its permits or none.</summary>
    /// <param name="calls">The calls of all requests.</param>
    /// <param name="requests">The calls that belong to each request.</param>
    /// <param name="onLate">Receives each answer that was <see cref="Late"/>, and whether its request took permits.</param>
    /// <param name="cancellationToken">Lets the caller go. Its permits are returned.</param>
    /// <returns>One answer for each call.</returns>
    ValueTask<Answer<LimiterDecision>[]> AcquireEachAsync(
        BucketCall[] calls, Range[] requests, Action<BucketCall, Answer<LimiterDecision>, bool> onLate, CancellationToken cancellationToken);

    /// <summary>Tells whether shadow rules answer soon enough to be part of a decision that is otherwise complete.</summary>
    ValueTask<bool> IsInTimeAsync(Task shadows);
}
