using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Usage;

namespace Throttle.Grains.Buckets;

/// <summary>A caller's place in a bucket's wait queue. The caller's ticket identifies it across several calls.</summary>
internal sealed class WaitPlace(Guid ticket, BucketWaiter waiter)
{
    public Guid Ticket => ticket;

    public BucketWaiter Waiter => waiter;

    /// <summary>Counts the request; null if an engine has sent it.</summary>
    public DirectWait? Direct { get; init; }

    /// <summary>The answer, when it is ready for the caller; cancelled after the caller has left.</summary>
    public Task<BucketReply> Answer { get; set; } = null!;

    /// <summary>The lease that the line has granted; null before that, and after the caller has left.</summary>
    public Grant? Lease =>
        waiter.IsInLine && Answer is { IsCompletedSuccessfully: true, Result: { Status: BucketStatus.Answered, IsAllowed: true } reply }
            ? reply.Grant
            : null;

    /// <summary>Whether the caller gets a lease only with a call that begins after the grant. A direct caller may be slow to call.</summary>
    public bool MustFetchLease => waiter.IsInLine && Direct is null;

    /// <summary>Ends the latest call; null if that has ended.</summary>
    public CancellationTokenSource? LatestCall { get; set; }

    /// <summary>Whether storage covers the granted permits, so that the caller may learn the instant from which they are valid.</summary>
    public bool IsPromised { get; set; }

    /// <summary>Whether the permits were counted for other regions before the instant from which they are valid.</summary>
    public bool IsCounted { get; set; }

    public bool HasLeft { get; set; }

    public int OpenCalls { get; set; }

    /// <summary>The timestamp at which the last call for this place ended. It is real time, like the time-outs of calls.</summary>
    public long LastCallAt { get; set; }
}
