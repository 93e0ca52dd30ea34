using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Grains.Interfaces;
using Throttle.Server;
using Throttle.Tests.Cli.Surface;

namespace Throttle.Tests.Cli.OldNames;

public sealed class OldRouteTests(SurfaceServers servers) : IClassFixture<SurfaceServers>
{
    [Fact]
    public async Task BeginAndRan_OfSpacedCalls_NeedATokenAndAnswerInTheOldWords()
    {
        const string First = """{"attributes":{},"at":0}""", Second = """{"attributes":{},"at":3}""", Report = """{"attributes":{},"at":0,"ago":0}""";
        using var folder = new TempFolder();
        var rules = folder.Write("rules.yaml", "{ version: 1, rules: [{ id: calls, limit: { algorithm: spacing, interval: 3s, reservations: 2, grace: 1s } }] }");
        await using var node = await TestNode.StartAsync(rules, TestNode.Token, server => server.Options.AskNeedsToken = true);
        await PostAsync(node, "/v1/acquire", """[{"attributes":{}},{"attributes":{},"wait":"5s"}]""");

        Assert.Equal(401, (await PostAsync(node, "/v1/begin", First, token: null)).Status);
        Assert.Equal(401, (await PostAsync(node, "/v1/ran", Report, token: null)).Status);
        Assert.Equal(400, (await PostAsync(node, "/v1/begin", "{}")).Status);
        Assert.Equal((200, """{"outcome":"begun","within":1,"wait":0}"""), await PostAsync(node, "/v1/begin", First));
        Assert.Equal((200, """{"ran":true}"""), await PostAsync(node, "/v1/ran", Report));
        Assert.Equal((200, """{"outcome":"wait","wait":3}"""), await PostAsync(node, "/v1/begin", Second));
        await PostAsync(node, "/v1/clock", """{"advance":"1m"}""");
        Assert.Equal((200, """{"outcome":"expired","wait":0}"""), await PostAsync(node, "/v1/begin", Second));
        Assert.Equal((200, """{"ran":false}"""), await PostAsync(node, "/v1/ran", Report));
    }

    [Fact]
    public async Task Replication_WithThePeerToken_ChargesAndIsCountedUnderBothNames()
    {
        const string Page = """
            {"region":"old","incarnation":1,"after":0,"through":1,"last":true,
             "entries":[{"rule":"shared","key":"peer","count":1,"start":1,"version":1,"consumed":4,"returned":0,"outstanding":4}]}
            """;

        Assert.Equal(401, (await PostAsync(servers.Local, "/v1/replication", Page, token: null)).Status);
        Assert.Equal((200, """{"region":"local","through":1}"""), await PostAsync(servers.Local, "/v1/replication", Page));

        Assert.Equal(6, (int)JsonNode.Parse(await GetAsync("/v1/buckets/shared/peer"))!["remaining"]!);
        var metrics = await GetAsync("/metrics");
        Assert.Contains("""throttle_replication_received_total{region="old"} 1""", metrics, StringComparison.Ordinal);
        Assert.Contains("""throttle_regions_received_total{region="old"} 1""", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queue_WithWaitingWork_HasNextTurn()
    {
        await PostAsync(servers.Local, "/v1/acquire", """{"attributes":{"box":"a"}}""", token: null);
        await PostAsync(servers.Local, "/v1/queues/mail/a?id=1", "hello", token: null);

        var queue = JsonNode.Parse(await GetAsync("/v1/queues/mail/a"))!;

        Assert.Equal((3600m, 3600m), ((decimal)queue["nextTurn"]!, (decimal)queue["nextDelivery"]!));
    }

    [Fact]
    public async Task OpenApi_OldNames_AreLeftOutOrDeprecated()
    {
        var document = JsonNode.Parse(await GetAsync("/openapi/v1.json"))!;

        Assert.DoesNotContain(document["paths"]!.AsObject(), path => path.Key is "/v1/begin" or "/v1/ran" or "/v1/replication");
        Assert.True((bool?)document["components"]!["schemas"]!["WorkQueue"]!["properties"]!["nextTurn"]!["deprecated"]);
    }

    [Fact]
    public async Task Grain_ByEachOldInterface_IsTheSameBucket()
    {
        const string Key = "places/42";
        var grains = servers.Silo.Services.GetRequiredService<IGrainFactory>();
        IBucketGrain[] names =
        [
            grains.GetGrain<IConcurrencyGrain>(Key), grains.GetGrain<IFixedWindowGrain>(Key), grains.GetGrain<ISlidingLogGrain>(Key),
            grains.GetGrain<ISlidingWindowGrain>(Key), grains.GetGrain<ISpacingGrain>(Key), grains.GetGrain<ITokenBucketGrain>(Key),
        ];

        foreach (var (taken, grain) in names.Index())
        {
            Assert.Equal(9 - taken, (await grain.AcquireAsync(1)).Remaining);
        }
    }

    private static async Task<(int Status, string Body)> PostAsync(ThrottleServer server, string path, string body, string? token = TestNode.Token)
    {
        using var client = new HttpClient();
        client.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        using var answer = await client.PostAsync(server.Addresses[0] + path, new StringContent(body));
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }

    private async Task<string> GetAsync(string path)
    {
        using var client = new HttpClient();
        return await client.GetStringAsync(servers.Local.Addresses[0] + path);
    }
}
