using System.Net;
using System.Text;
using System.Text.Json;
using Throttle.Server;
using Throttle.Server.Hosting;
using Throttle.Silo;

namespace Throttle.Tests.Cluster.Silo;

/// <summary>A server that runs alone and keeps its data in a folder.</summary>
public sealed class DataNodeTests : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: daily, key: [user], limit: { algorithm: fixed-window, limit: 5, calendar: day } }
          - { id: quick, key: [client], limit: { algorithm: token-bucket, capacity: 5, refill: 1/d }, durability: memory }
          - { id: mail, key: [box], limit: { algorithm: queue, capacity: 100, drain: 1/h }, deliver: { url: "http://127.0.0.1:1/" } }
        """;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Restart_KeepsEverythingThatWasAcknowledged()
    {
        var rules = _folder.Write("rules.yaml", Rules);
        await using (var first = await StartAsync(("Rules", rules)))
        {
            using var client = Client(first);
            Assert.Equal((200, 200), (await AskAsync(client, "user", "42"), await AskAsync(client, "user", "42")));
            await SendAsync(client, HttpMethod.Put, "/v1/overrides/daily/7", """{"limit":{"limit":1,"calendar":"day"}}""");
            await SendAsync(client, HttpMethod.Put, "/v1/rules/more", """{"id":"more","key":["more"],"limit":{"algorithm":"gcra","rate":"1/s","burst":1}}""");
            await SendAsync(client, HttpMethod.Post, "/v1/queues/mail/a?id=job-1", "hello");
            await SendAsync(client, HttpMethod.Post, "/v1/queues/mail/a?id=job-2", "hello");
            await first.StopAsync(CancellationToken.None);
        }

        await using var second = await StartAsync(("Rules", rules));
        using var again = Client(second);
        Assert.Equal(3, (await GetAsync(again, "/v1/buckets/daily/42")).GetProperty("remaining").GetInt32());
        Assert.Equal("7", Assert.Single((await GetAsync(again, "/v1/overrides")).GetProperty("overrides").EnumerateArray()).GetProperty("key").GetString());
        Assert.Equal(2, second.Rules.Current.Version);
        Assert.Equal(3, second.Rules.Current.IndexOf("more"));
        Assert.Equal(2, (await GetAsync(again, "/v1/history")).GetProperty("versions").GetArrayLength());
        Assert.NotEqual(0, (await GetAsync(again, "/v1/audit")).GetProperty("entries").GetArrayLength());
        Assert.Contains("job-", (await GetAsync(again, "/v1/queues/mail/a")).ToString(), StringComparison.Ordinal);
        Assert.Contains("\"daily\"", (await GetAsync(again, "/v1/usage")).ToString(), StringComparison.Ordinal);
        await second.StopAsync(CancellationToken.None);
    }

    [Fact]
    public async Task Restart_BucketsInMemory_ContinueAndRefuseNoNewKey()
    {
        var rules = _folder.Write("rules.yaml", Rules);
        await using (var first = await StartAsync(("Rules", rules)))
        {
            using var client = Client(first);
            for (var request = 0; request < 5; request++)
            {
                Assert.Equal(200, await AskAsync(client, "client", "42"));
            }

            await first.StopAsync(CancellationToken.None);
        }

        await using var second = await StartAsync(("Rules", rules));
        using var again = Client(second);
        Assert.Equal((200, 429), (await AskAsync(again, "client", "new"), await AskAsync(again, "client", "42")));
        await SendAsync(again, HttpMethod.Post, "/v1/clock", """{"advance":"1d"}""");
        Assert.Equal((200, 429), (await AskAsync(again, "client", "42"), await AskAsync(again, "client", "42")));
        await second.StopAsync(CancellationToken.None);
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task RuleFile_EditedWhileStopped_IsInForceAfterTheStart()
    {
        var rules = _folder.Write("rules.yaml", Rules);
        await using (var first = await StartAsync(("Rules", rules)))
        {
            await first.StopAsync(CancellationToken.None);
        }

        _folder.Write("rules.yaml", Rules.Replace("quick", "slow", StringComparison.Ordinal));
        await using (var second = await StartAsync(("Rules", rules)))
        {
            Assert.Equal((2L, 1), (second.Rules.Current.Version, second.Rules.Current.IndexOf("slow")));
            await second.StopAsync(CancellationToken.None);
        }

        // A file that is not followed is only for a server without rules.
        _folder.Write("rules.yaml", Rules);
        await using var third = await StartAsync(("Rules", rules), ("Watch", "false"));
        Assert.Equal((2L, 1), (third.Rules.Current.Version, third.Rules.Current.IndexOf("slow")));
        await third.StopAsync(CancellationToken.None);
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Banner_SaysWhereTheDataIs()
    {
        await using var server = await StartAsync();
        var output = new StringWriter();
        server.Show(output);

        Assert.Contains($"All data is kept in '{_folder.PathOf("data")}'.", output.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("memory", output.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("Silo", output.ToString(), StringComparison.Ordinal);

        var fault = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync());
        Assert.Contains("is in use by another server", fault.Message, StringComparison.Ordinal);
        await server.StopAsync(CancellationToken.None);
    }

    [Theory]
    [InlineData(30_000, null, "token", false, true)]
    [InlineData(30_000, null, null, true, true)]
    [InlineData(30_000, null, null, false, false)]
    [InlineData(30_000, "ca.pem", "token", true, false)]
    [InlineData(0, null, "token", true, false)]
    public void Gateway_OpenBesideTokensOrToOthers_IsWarnedOf(int port, string? ca, string? token, bool isPublic, bool warns) => Assert.Equal(
        warns,
        OpenGateway.WarningOf(new() { Data = "data", GatewayPort = port, Ca = ca }, new() { AdminToken = token }, isPublic ? IPAddress.Any : IPAddress.Loopback) is not null);

    [Theory]
    [InlineData("Cluster:Postgres", "Host=127.0.0.1", "Cluster:Data (--data) and Cluster:Postgres (--postgres) are both given")]
    [InlineData("Cluster:Redis", "127.0.0.1:1", "Cluster:Data (--data) and Cluster:Redis (--redis) are both given")]
    [InlineData("Cluster:Primary", "127.0.0.1:1", "Cluster:Data (--data) and Cluster:Primary (--primary) are both given")]
    [InlineData("Cluster:Enabled", "true", "Cluster:Data (--data) and Cluster:Enabled (--cluster) are both given")]
    [InlineData("Orleans:Clustering:ProviderType", "Redis", "Cluster:Data (--data) and the section Orleans of the configuration are both given")]
    public async Task Data_WithACluster_IsRefused(string key, string value, string fault)
    {
        var thrown = await Assert.ThrowsAsync<ServerStartException>(() => StartAsync((key, value)));
        Assert.Contains(fault, Assert.Single(thrown.Faults), StringComparison.Ordinal);
        Assert.False(Directory.Exists(_folder.PathOf("data")));
    }

    private Task<ThrottleServer> StartAsync(params (string Key, string Value)[] given) =>
        SiloServer.StartAsync([("Cluster:Data", _folder.PathOf("data")), .. given], new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero));

    private static HttpClient Client(ThrottleServer server) => new() { BaseAddress = new Uri(server.Addresses[0]), Timeout = Patience.OfTest };

    private static async Task<int> AskAsync(HttpClient client, string attribute, string value)
    {
        using var response = await client.PostAsync("/v1/acquire", new StringContent($$$"""{"attributes":{"{{{attribute}}}":"{{{value}}}"}}"""));
        return (int)response.StatusCode;
    }

    private static async Task SendAsync(HttpClient client, HttpMethod method, string path, string body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body, Encoding.UTF8, body[0] == '{' ? "application/json" : "text/plain") };
        using var response = await client.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static async Task<JsonElement> GetAsync(HttpClient client, string path) => JsonDocument.Parse(await client.GetStringAsync(path)).RootElement;
}
