namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A proxy that asks <c>/v1/forward-auth</c> before it forwards a request.</summary>
internal sealed class ForwardAuthWay(TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        var url = $"{hosts.Server.Address}/v1/forward-auth?header=user&header=plan&header=words";
        if (caller.Rule is { } rule)
        {
            url += $"&rule={rule}";
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        request.Headers.Add("X-Forwarded-Method", "GET");
        request.Headers.Add("X-Forwarded-Uri", "/orders");
        foreach (var (name, value) in caller.Attributes)
        {
            request.Headers.Add(name, value);
        }

        using var response = await hosts.Http.SendAsync(request);
        if (response.IsAllowed(hosts))
        {
            await hosts.Handler.RunAsync(caller);
        }
    }
}
