using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>Times the renewals of a lease.</summary>
internal static class LeaseTimer
{
    private static readonly TimeSpan LongestRenewal = TimeSpan.FromSeconds(10);

    /// <summary>Renews a lease until the timer is disposed.</summary>
    /// <param name="leaseTicks">The length of the lease.</param>
    /// <param name="time">The clock.</param>
    /// <param name="isClockOfBucket">Whether the lease expires by the same clock.</param>
    /// <param name="renew">Renews the lease once, and never fails.</param>
    public static ITimer Start(long leaseTicks, TimeProvider time, bool isClockOfBucket, Func<Task> renew)
    {
        // Three renewals within the length of a lease, so that one of them may fail.
        var interval = TimeSpan.FromTicks(Math.Clamp(leaseTicks / 3, TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerDay));
        return time.CreateTimer(_ => Renew(), null, interval, interval);

        void Renew()
        {
            var renewing = renew();

            // A virtual clock must not move on until the bucket has the renewal. Otherwise one step of a test could outrun the lease.
            if (isClockOfBucket && time is VirtualTimeProvider)
            {
                renewing.Wait(LongestRenewal, CancellationToken.None);
            }
        }
    }
}
