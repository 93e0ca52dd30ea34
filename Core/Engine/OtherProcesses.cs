using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Does between processes what <see cref="EqualRequests"/> does within one. A request must have peeked before.</summary>
/// <remarks>
/// Turns slow searches down. If the searches fall behind their limit, the delays become short, and processes search side by side.
/// </remarks>
internal sealed class OtherProcesses(IBuckets buckets, MonotonicClock clock)
{
    private const long LeastDelayTicks = 20 * TimeSpan.TicksPerMillisecond;

    // A caller that waits elsewhere needs its answer soon.
    private const long LongestSearchWaitTicks = 250 * TimeSpan.TicksPerMillisecond;

    /// <summary>Waits briefly for the turn to search.</summary>
    /// <returns>Null if the request needs none.</returns>
    public async Task<ITurn?> TakeSearchTurnAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        if (!NeedsTurn(request))
        {
            return null;
        }

        var patience = Ticks.ToTimeSpan(Math.Min(request.DelayTicks / 2, LongestSearchWaitTicks));
        return await buckets.TakeTurnAsync(NameOf("search", request), patience, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for the turn to hold a booking until its instant, as long as the request may wait.</summary>
    /// <returns>Null if the request needs none.</returns>
    public async Task<ITurn?> TakeBookingTurnAsync(BucketRequests request, CancellationToken cancellationToken)
    {
        if (!NeedsTurn(request))
        {
            return null;
        }

        using var deadline = request.CancelAtDeadline(clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        return await buckets.TakeTurnAsync(NameOf("booking", request), Timeout.InfiniteTimeSpan, either.Token).ConfigureAwait(false);
    }

    private static string NameOf(string kind, BucketRequests request) =>
        kind + string.Concat(request.FirstCalls.Select(call => $"/{call.Rule.BucketsId}/{call.Key}"));

    private bool NeedsTurn(BucketRequests request) => buckets.AreRemote && !request.IsStopped && request.DelayTicks >= LeastDelayTicks;
}
