using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>
/// Takes permits from several buckets, some of which grant leases, for a caller that may wait. First it waits in line for each lease, in
/// the order of the rules. Then it takes all other permits at once. If any bucket refuses, the leases are ended.
/// </summary>
/// <remarks>A <see cref="ThrottleEngine"/> does this itself, so an implementation of <see cref="IBuckets"/> need not.</remarks>
/// <param name="buckets">The buckets.</param>
/// <param name="clock">Tells how much of the wait is left.</param>
/// <param name="calls">The buckets and the permits.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LeaseFirstAcquisition(IBuckets buckets, MonotonicClock clock, BucketCall[] calls)
{
    /// <summary>Whether these calls need this procedure when the caller may wait this long.</summary>
    public static bool IsNeeded(BucketCall[] calls, long maxWaitTicks) => AllOrNone.WaitsForLeases(calls, maxWaitTicks);

    /// <summary>Takes all permits or none, like <see cref="IBuckets.AcquireAllAsync"/>.</summary>
    public async Task<Answer<LimiterDecision>[]> AcquireAsync(long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var request = new BucketRequests(calls, BucketRequests.One) { MaxWaitTicks = maxWaitTicks, AskedAt = clock.Now, WaitUntilDue = waitUntilDue };
        var allOrNone = new AllOrNone(buckets, clock);
        await allOrNone.AcquireInTurnAsync(request, cancellationToken).ConfigureAwait(false);
        await allOrNone.WaitUntilDueAsync(request, cancellationToken).ConfigureAwait(false);
        return request.Answers;
    }
}
