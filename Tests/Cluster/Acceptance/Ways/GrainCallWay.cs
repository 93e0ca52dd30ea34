using Throttle.Client;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The grain call of the README, from a client without any service of Throttle.</summary>
internal sealed class GrainCallWay(TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        var bucket = hosts.PlainClient.GetTokenBucket(Row.FirstRule, caller.User);
        var reply = caller.Waits
            ? await bucket.WaitForPermitsAsync(1, caller.MaxWait, caller.Plan)
            : await bucket.AcquireAsync(1, caller.Plan);
        if (!reply.IsAllowed)
        {
            return;
        }

        await hosts.Handler.RunAsync(caller);
        if (caller.WorkSeconds > 0)
        {
            await bucket.ReturnAsync(reply);
        }
    }
}
