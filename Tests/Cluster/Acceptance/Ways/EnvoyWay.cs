using Throttle.Server.Envoy.Protocol;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Envoy, which sends the attributes as one descriptor to its rate limit service.</summary>
internal sealed class EnvoyWay(TableHosts hosts) : IWayIn
{
    private const string Method = "envoy.service.ratelimit.v3.RateLimitService/ShouldRateLimit";

    public async Task CallAsync(Caller caller)
    {
        var descriptor = new RateLimitDescriptor();
        foreach (var (name, value) in caller.Attributes)
        {
            descriptor.Entries.Add(new RateLimitDescriptor.Types.Entry { Key = name, Value = value });
        }

        var request = new RateLimitRequest { Domain = "throttle", Descriptors = { descriptor } };
        var answer = await hosts.Server.Grpc.AskAsync<RateLimitRequest, RateLimitResponse>(Method, request);
        if (answer.OverallCode == RateLimitResponse.Types.Code.Ok)
        {
            await hosts.Handler.RunAsync(caller);
        }
    }
}
