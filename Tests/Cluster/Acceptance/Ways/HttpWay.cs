using System.Text.Json.Nodes;

namespace Throttle.Tests.Cluster.Acceptance;

/// <summary><c>POST /v1/acquire</c>.</summary>
internal sealed class HttpWay(TableHosts hosts) : IWayIn
{
    public async Task CallAsync(Caller caller)
    {
        using var response = await hosts.Http.PostAsJsonAsync($"{hosts.Server.Address}/v1/acquire", BodyOf(caller));
        if (!response.IsAllowed(hosts))
        {
            return;
        }

        var answer = (await response.Content.ReadFromJsonAsync<JsonObject>())!;
        var delayTicks = (decimal)answer["delay"]! * TimeSpan.TicksPerSecond;
        await hosts.Handler.ObeyAsync(caller, TimeSpan.FromTicks((long)delayTicks), (string?)answer["lease"], EndLeaseAsync);
    }

    private static Dictionary<string, object> BodyOf(Caller caller)
    {
        var body = new Dictionary<string, object> { ["attributes"] = caller.Attributes.ToDictionary() };
        if (caller.Waits)
        {
            body["wait"] = $"{caller.MaxWait.TotalSeconds}s";
        }

        if (caller.Rule is { } rule)
        {
            body["rule"] = rule;
        }

        return body;
    }

    private async Task EndLeaseAsync(string lease)
    {
        using var response = await hosts.Http.PostAsJsonAsync($"{hosts.Server.Address}/v1/return", new { lease });
        response.EnsureSuccessStatusCode();
    }
}
