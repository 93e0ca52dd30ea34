using Throttle.Core;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary><c>[Throttle]</c> on the method of a grain.</summary>
internal sealed class GrainAttributeWay(TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        // Each call has its own grain, because one grain would run its calls one at a time without any limit.
        var grain = hosts.Cluster.Client.GetGrain<IGuardedGrain>(Guid.NewGuid());
        var call = caller.Waits
            ? grain.WaitAndRunAsync(caller.User, caller.Plan, caller.Words, caller.WorkSeconds)
            : grain.RunAsync(caller.User, caller.Plan, caller.Words, caller.WorkSeconds);
        try
        {
            await call;
        }
        catch (ThrottleRefusedException)
        {
            // A refusal is a normal end.
        }
    }
}
