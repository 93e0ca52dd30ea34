using Throttle.Client;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The grain call of the README, from a client without any service of Throttle.</summary>
internal sealed class GrainCallWay(TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        var bucket = hosts.PlainClient.GetTokenBucket(Row.FirstRule, caller.User);
        var deciding = caller.Words is null
            ? bucket.DecideAsync(maxWait: caller.MaxWait, plan: caller.Plan)
            : bucket.DecideAsync(caller.Request);
        var decision = await deciding;
        if (decision.IsAllowed)
        {
            await hosts.Handler.ObeyAsync(caller, decision.Delay, decision.Lease, _ => bucket.ReturnAsync(decision).AsTask());
        }
    }
}
