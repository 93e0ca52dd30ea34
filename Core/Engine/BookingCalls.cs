using Throttle.Core.Buckets;
using Throttle.Core.Limiters;

namespace Throttle.Core.Engine;

/// <summary>Asks a bucket for permits at a later instant.</summary>
internal static class BookingCalls
{
    // The id of a booking has no use after the attempts of its own call.
    private const long IdLifeTicks = 2 * TimeSpan.TicksPerMinute;

    /// <summary>Takes permits for the first instant with room between two delays, both inclusive.</summary>
    /// <param name="buckets">The buckets.</param>
    /// <param name="call">The bucket and the permits.</param>
    /// <param name="notBeforeTicks">The shortest delay.</param>
    /// <param name="maxWaitTicks">The longest delay.</param>
    /// <param name="once">The id of the request; null if it has none.</param>
    /// <param name="cancellationToken">Lets the caller go. Its permits are returned.</param>
    public static ValueTask<Answer<LimiterDecision>> BookAsync(
        this IBuckets buckets, BucketCall call, long notBeforeTicks, long maxWaitTicks, OnceRequest? once,
        CancellationToken cancellationToken)
    {
        // With an id of its own, a message can be repeated, and withdrawn if its answer is lost. An id without units is not remembered.
        once ??= new(buckets, new(Guid.NewGuid(), Content: 0, Units: buckets.AreRemote ? 1 : 0, IdLifeTicks, ReturnsAtEnd: false));
        return once.BookAsync(call, notBeforeTicks, maxWaitTicks, cancellationToken);
    }
}
