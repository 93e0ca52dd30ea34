using Throttle.Core;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The <see cref="IThrottle"/> of any engine.</summary>
internal sealed class ThrottleWay(IThrottle throttle, TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        var decision = await throttle.AcquireAsync(caller.Request);
        await using var lease = new PermitLease(throttle, decision, hosts.Clock);
        if (lease.IsAllowed)
        {
            await hosts.Handler.RunAsync(caller);
        }
    }
}
