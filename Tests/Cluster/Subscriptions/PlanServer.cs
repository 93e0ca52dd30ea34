using System.Text.Json;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Subscriptions;

/// <summary>A server, in process or with a store, whose rule has a plan of each kind. Its clock starts on January 1 at noon.</summary>
internal static class PlanServer
{
    private const string Rules = """
        version: 1
        rules:
          - id: api
            key: [user]
            limit:
              by: plan
              default: { algorithm: token-bucket, capacity: 10, refill: 10/m }
              small: { algorithm: fixed-window, limit: 1000, calendar: month, time-zone: Europe/Berlin }
              pro: { algorithm: fixed-window, limit: 10000, calendar: month, time-zone: Europe/Berlin }
              prepaid: { algorithm: credits, max: 100000 }
              partner: { algorithm: unlimited }
              ended: { algorithm: block, reason: Your subscription has ended. }
          - id: weekly
            key: [team]
            limit: { algorithm: fixed-window, limit: 1000, calendar: week, week-start: sunday, time-zone: Europe/Berlin }
        """;

    public static async Task<DataServer> StartAsync(bool isStored)
    {
        var server = new DataServer { IsInProcess = !isStored };
        server.Folder.Write("rules.yaml", Rules);
        await server.StartAsync();
        return server;
    }

    public static Task<JsonElement> AskAsync(this DataServer server, string user, string plan, long cost = 1, int status = 200) =>
        server.SendAsync($"POST /v1/acquire {{'attributes':{{'user':'{user}','plan':'{plan}'}},'cost':{cost}}}", status);

    /// <summary>Returns some fields with blanks between them, and a dash for a missing one.</summary>
    public static string Fields(this JsonElement body, params string[] names) =>
        string.Join(' ', names.Select(name => body.TryGetProperty(name, out var value) ? $"{value}".Replace('"', '\'') : "-"));
}
