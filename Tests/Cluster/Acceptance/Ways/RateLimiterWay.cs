using Throttle.AspNetCore.Limiters;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The adapter for System.Threading.RateLimiting.</summary>
internal sealed class RateLimiterWay(TableHosts hosts) : IWayIn, IDisposable
{
    private readonly ThrottlePartitionedRateLimiter<Caller> _limiter = Create(hosts, queueLimit: 0);
    private readonly ThrottlePartitionedRateLimiter<Caller> _waitingLimiter = Create(hosts, queueLimit: 1000);

    public async Task CallAsync(Caller caller)
    {
        var limiter = caller.Waits ? _waitingLimiter : _limiter;
        using var lease = await limiter.AcquireAsync(caller);
        if (lease.IsAcquired)
        {
            await hosts.Handler.RunAsync(caller);
        }
    }

    public void Dispose()
    {
        _limiter.Dispose();
        _waitingLimiter.Dispose();
    }

    private static ThrottlePartitionedRateLimiter<Caller> Create(TableHosts hosts, int queueLimit) => new(
        hosts.ClientThrottle,
        caller => caller.Request,
        new() { QueueLimit = queueLimit, MaxWait = Caller.LongestWait, TimeProvider = hosts.Clock });
}
