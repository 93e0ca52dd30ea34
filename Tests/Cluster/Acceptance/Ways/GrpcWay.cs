using Google.Protobuf.WellKnownTypes;
using Throttle.Remote.Protocol;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>The method <c>Acquire</c> of Throttle's own gRPC service.</summary>
internal sealed class GrpcWay(TableHosts hosts) : IWayIn
{
    private const string Service = "throttle.v1.Throttle";

    public async Task CallAsync(Caller caller)
    {
        var request = new AcquireRequest { Attributes = { caller.Attributes.ToDictionary() }, Wait = caller.MaxWait.ToDuration() };
        if (caller.Rule is { } rule)
        {
            request.Rule = rule;
        }

        var answer = await hosts.Server.Grpc.AskAsync<AcquireRequest, Decision>($"{Service}/Acquire", request);
        if (answer.Allowed)
        {
            await hosts.Handler.ObeyAsync(caller, answer.Delay?.ToTimeSpan() ?? TimeSpan.Zero, answer.Lease, EndLeaseAsync);
        }
    }

    private Task EndLeaseAsync(string lease) =>
        hosts.Server.Grpc.AskAsync<ReturnRequest, ReturnResponse>($"{Service}/Return", new() { Lease = lease });
}
