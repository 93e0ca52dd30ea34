using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Limiters;

namespace Throttle.Tests.Server.Http;

[Trait("Category", "Exhaustive")]
public sealed partial class OpenApiTests
{
    /// <summary>Requests that get every kind of answer, in an order in which each finds what it needs.</summary>
    private static readonly (string Method, string Path, string? Body)[] Requests =
    [
        ("POST", "/v1/acquire", """[{"attributes":{"user":"42","path":"/api/x"}},{},{"attributes":{"user":1,"vip":true},"cost":2.0,"wait":"1s","peek":true}]"""),
        ("POST", "/v1/acquire", "{}"),
        ("POST", "/v1/return", """{"attributes":{"user":"42","path":"/api/x"},"cost":1,"at":1767225600}"""),
        ("POST", "/v1/start", """{"attributes":{"user":"42"},"at":1767225600}"""),
        ("POST", "/v1/started", """{"attributes":{"user":"42"},"at":"2026-01-01T00:00:00Z","ago":0.5}"""),
        ("GET", "/v1/buckets/per-client", null),
        ("GET", "/v1/buckets/per-client/42", null),
        ("GET", "/v1/buckets/none/42", null),
        ("PUT", "/v1/buckets/level/42", """{"factor":1.5}"""),
        ("POST", "/v1/buckets/prepaid/42/credit", """{"permits":5}"""),
        ("POST", "/v1/buckets/prepaid/42/debit", """{"permits":5}"""),
        ("DELETE", "/v1/buckets/per-client/42", null),
        ("POST", "/v1/queues/mail/42?id=a", "work"),
        ("POST", "/v1/queues/mail/42?id=b", "work"),
        ("GET", "/v1/queues/mail/42", null),
        ("GET", "/v1/failed/mail/42", null),
        ("DELETE", "/v1/queues/mail/42?id=b", null),
        ("GET", "/v1/rules", null),
        ("GET", "/v1/rules/jobs", null),
        ("PUT", "/v1/rules", """{"version":1,"rules":7}"""),
        ("POST", "/v1/rules/jobs/diff", """{"limit":{"algorithm":"gcra","rate":"5/s","burst":2}}"""),
        ("PUT", "/v1/rules/new", """{"limit":{"algorithm":"gcra","rate":"5/s","burst":2}}"""),
        ("DELETE", "/v1/rules/jobs", null),
        ("GET", "/v1/history", null),
        ("GET", "/v1/history/1", null),
        ("GET", "/v1/history/3/diff", null),
        ("POST", "/v1/rollback", """{"version":1}"""),
        ("POST", "/v1/diff", """{"version":1,"rules":[]}"""),
        ("GET", "/v1/rules/per-client/effects", null),
        ("POST", "/v1/rules/per-client/purge", null),
        ("POST", "/v1/rules/per-client/rename", """{"to":"renamed"}"""),
        ("POST", "/v1/rollback", """{"version":1}"""),
        ("GET", "/v1/audit", null),
        ("PUT", "/v1/overrides/per-client/4*", """{"limit":{"algorithm":"unlimited"}}"""),
        ("GET", "/v1/overrides/per-client/4*", null),
        ("GET", "/v1/overrides", null),
        ("DELETE", "/v1/overrides/per-client/4*", null),
        ("GET", "/v1/usage", null),
        ("GET", "/v1/series?span=5s", null),
        ("GET", "/v1/top?outcome=allowed", null),
        ("GET", "/v1/search?key=42", null),
        ("GET", "/v1/explain?rule=per-client&key=42", null),
        ("GET", "/v1/cluster", null),
        ("GET", "/v1/clock", null),
        ("POST", "/v1/clock", """{"advance":"1.5s"}"""),
        ("GET", "/health/live", null),
        ("GET", "/health/ready", null),
        ("POST", "/v1/GetRateLimits", """{"requests":[{"name":"n","unique_key":"1","hits":"1","limit":"5","duration":"1000"}]}"""),
        ("GET", "/v1/HealthCheck", null),
        ("GET", "/v1/LiveCheck", null),
        ("GET", "/rlconfig", null),
    ];

    /// <summary>The method and the path of every operation, in order.</summary>
    internal static string[] Operations { get; } = File.ReadAllLines(Path.Combine(Repository.Root, "Tests", "Server", "Http", "operations.txt"));

    /// <summary>The operations that need no token, unless asking does.</summary>
    private static readonly string[] Open =
    [
        "post /v1/acquire", "post /v1/holds", "post /v1/holds/{hold}/settle", "delete /v1/holds/{hold}", "post /v1/return", "post /v1/renew",
        "post /v1/pause",
        "post /v1/start", "post /v1/started", "get /v1/forward-auth", "post /v1/queues/{rule}", "post /v1/queues/{rule}/{key}", "post /json", "post /throttle",
        "post /v1/GetRateLimits", "get /v1/HealthCheck", "get /v1/LiveCheck", "get /health/live", "get /health/ready", "get /v1/clock",
    ];

    [Fact]
    public async Task Description_EveryRoute_IsInIt()
    {
        await using var node = await TestNode.StartAsync();
        using var document = JsonDocument.Parse(await node.Client.GetStringAsync("/openapi/v1.json"));
        var described = document.RootElement.GetProperty("paths").EnumerateObject()
            .SelectMany(p => p.Value.EnumerateObject().Select(o => $"{o.Name.ToUpperInvariant()} {p.Name}"))
            .Order(StringComparer.Ordinal);
        var mapped = node.Node.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
            .Where(e => e.Metadata.GetMetadata<IExcludeFromDescriptionMetadata>() is null)
            .SelectMany(e => e.Metadata.GetRequiredMetadata<HttpMethodMetadata>().HttpMethods.Select(m => $"{m} {CatchAll().Replace(e.RoutePattern.RawText!, "{")}"))
            .Where(r => !r.StartsWith("HEAD ", StringComparison.Ordinal) && !r.Contains("/openapi/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
        Assert.Equal(mapped, described);
        Assert.Equal(Operations, described);
    }

    [Fact]
    public async Task Description_EveryOperation_HasNameSummaryAnswersAndParameters()
    {
        await using var node = await TestNode.StartAsync();
        using var document = JsonDocument.Parse(await node.Client.GetStringAsync("/openapi/v1.json"));
        var root = document.RootElement;
        Assert.StartsWith("3.1.", root.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var path in root.GetProperty("paths").EnumerateObject())
        {
            foreach (var (method, operation) in path.Value.EnumerateObject().Select(o => (o.Name, o.Value)))
            {
                var what = $"{method} {path.Name}";
                Assert.True(names.Add(operation.GetProperty("operationId").GetString()!), $"{what}: the name is taken.");
                Assert.False(string.IsNullOrEmpty(operation.GetProperty("summary").GetString()), $"{what}: no summary.");
                var isLater = method is "post" && path.Name.StartsWith("/v1/queues/", StringComparison.Ordinal);
                Assert.True(operation.GetProperty("responses").TryGetProperty(isLater ? "202" : "200", out _), $"{what}: no good answer.");
                Assert.Equal(method is "post" or "put" && path.Name != "/v1/rules/{id}/purge", operation.TryGetProperty("requestBody", out _));
                Assert.True(Open.Contains(what, StringComparer.Ordinal) != operation.TryGetProperty("security", out _), $"{what}: whether it needs a token.");
                var parameters = operation.TryGetProperty("parameters", out var list)
                    ? list.EnumerateArray().Where(p => p.GetProperty("in").GetString() == "path").Select(p => $"{{{p.GetProperty("name")}}}")
                    : [];
                Assert.Equal(Parameter().Matches(path.Name).Select(m => m.Value), parameters);
            }
        }
    }

    [Theory]
    [InlineData("/v1/acquire", "post", "200", "Idempotent-Replayed RateLimit RateLimit-Policy")]
    [InlineData("/v1/acquire", "post", "429", "RateLimit RateLimit-Policy Retry-After")]
    [InlineData("/v1/queues/{rule}/{key}", "post", "429", "Retry-After")]
    [InlineData("/v1/rules", "get", "200", "ETag")]
    [InlineData("/v1/rules", "put", "200", "ETag Idempotent-Replayed Rule-File-Kept")]
    [InlineData("/v1/rules/{id}", "put", "201", "ETag Idempotent-Replayed Rule-File-Kept Rule-Warning")]
    [InlineData("/v1/rules/{id}", "delete", "200", "ETag Idempotent-Replayed Rule-File-Kept")]
    public async Task Description_HeadersOfAnswers_AreInIt(string path, string method, string status, string names)
    {
        await using var node = await TestNode.StartAsync();
        using var document = JsonDocument.Parse(await node.Client.GetStringAsync("/openapi/v1.json"));
        var headers = document.RootElement.GetProperty("paths").GetProperty(path).GetProperty(method)
            .GetProperty("responses").GetProperty(status).GetProperty("headers");
        Assert.Equal(names, string.Join(' ', headers.EnumerateObject().Select(h => h.Name).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("get")]
    [InlineData("put")]
    [InlineData("delete")]
    public async Task Description_BucketKeyInQuery_IsInIt(string method)
    {
        await using var node = await TestNode.StartAsync();
        using var document = JsonDocument.Parse(await node.Client.GetStringAsync("/openapi/v1.json"));
        var parameters = document.RootElement.GetProperty("paths").GetProperty("/v1/buckets/{rule}").GetProperty(method).GetProperty("parameters");
        Assert.Equal(
            ["path rule", "query key", .. method switch { "get" => ["query limit", "query after"], "delete" => ["query reason", "header Idempotency-Key"], _ => (string[])["header Idempotency-Key"] }], parameters.EnumerateArray().Select(p => $"{p.GetProperty("in")} {p.GetProperty("name")}"));
    }

    [Fact]
    public async Task Description_EveryReference_Resolves()
    {
        await using var node = await TestNode.StartAsync();
        var text = await node.Client.GetStringAsync("/openapi/v1.json");
        using var document = JsonDocument.Parse(text);
        foreach (Match reference in Reference().Matches(text))
        {
            var target = document.RootElement;
            foreach (var part in reference.Groups["path"].Value.Split('/'))
            {
                Assert.True(target.TryGetProperty(part, out target), $"{reference.Value} leads nowhere.");
            }
        }

        var schemas = document.RootElement.GetProperty("components").GetProperty("schemas");
        foreach (var name in new[] { "AcquireRequest", "Answer", "RuleAnswer", "Problem", "ReturnRequest", "Bucket", "RuleSet", "Rule" })
        {
            Assert.True(schemas.TryGetProperty(name, out var schema) && schema.GetProperty("properties").EnumerateObject().Any(), $"{name} is not described.");
        }
    }

    [Fact]
    public async Task Description_Rule_HasEveryAlgorithmWithItsFields()
    {
        await using var node = await TestNode.StartAsync();
        using var document = JsonDocument.Parse(await node.Client.GetStringAsync("/openapi/v1.json"));

        var limits = document.RootElement.GetProperty("components").GetProperty("schemas").GetProperty("Rule")
            .GetProperty("properties").GetProperty("limit").GetProperty("oneOf").EnumerateArray().ToList();

        // The last one is a limit for each plan.
        Assert.Equal(["by"], limits[^1].GetProperty("properties").EnumerateObject().Select(property => property.Name));
        limits.RemoveAt(limits.Count - 1);
        Assert.Equal(
            Algorithms.All.Select(algorithm => algorithm.Name),
            limits.Select(limit => limit.GetProperty("properties").GetProperty("algorithm").GetProperty("const").GetString()));
        Assert.All(limits.Zip(Algorithms.All), pair => Assert.Equal(
            pair.Second.Describe().Select(field => field.Name.Split('.', '[')[0]).Distinct().Order(StringComparer.Ordinal),
            pair.First.GetProperty("properties").EnumerateObject().Select(p => p.Name).Where(n => n is not "algorithm").Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task Description_RealAnswers_FitTheirSchemas()
    {
        await using var node = await TestNode.StartAsync(
            TestNode.PerClient + """

              - { id: jobs, key: user, match: { path: /jobs }, limit: { algorithm: concurrency, limit: 1, lease: 10s } }
              - { id: prepaid, key: user, match: { path: /prepaid }, limit: { algorithm: credits, max: 100, initial: 10 } }
              - { id: mail, key: user, match: { path: /mail }, limit: { algorithm: queue, capacity: 1, drain: 1/h }, deliver: { url: "http://127.0.0.1:1/" } }
              - { id: level, key: user, match: { path: /level }, limit: { algorithm: leaky-bucket, capacity: 5, leak: 5/s, adaptive: { settable: true } } }

            """);
        var schemas = await ApiSchemas.ReadAsync(node.Client);
        foreach (var path in new[] { "/api/x", "/none", "/jobs", "/jobs", "/prepaid" })
        {
            using var answer = await schemas.SendAsync("POST", "/v1/acquire", JsonSerializer.Serialize(new { attributes = new { user = "42", path } }));
            if (answer.RootElement.TryGetProperty("lease", out var lease))
            {
                await schemas.SendAsync("POST", "/v1/renew", $$"""{"lease":"{{lease}}"}""");
                await schemas.SendAsync("POST", "/v1/return", $$"""{"lease":"{{lease}}"}""");
            }
        }

        foreach (var (method, path, body) in Requests)
        {
            await schemas.SendAsync(method, path, body);
        }
    }

    [Fact]
    public async Task Description_AnswersInEnvoysForm_FitTheirSchemas()
    {
        await using var node = await Envoy.EnvoyTestNode.StartAsync(
            Envoy.EnvoyConfigs.FilesOf("Example"), configure: options => { options.Headers = true; options.Metadata = true; });
        var schemas = await ApiSchemas.ReadAsync(node.Node.Client);
        var body = Envoy.EnvoyTestNode.BodyOf("rl: foo=a,bar=bkthomps; qux=b; service=service_1|3/WEEK");

        using var allowed = await schemas.SendAsync("POST", "/json", body);
        using var refused = await schemas.SendAsync("POST", "/json", body);

        Assert.Equal("OK", allowed.RootElement.GetProperty("overallCode").GetString());
        Assert.Equal("OVER_LIMIT", refused.RootElement.GetProperty("overallCode").GetString());
        Assert.Equal(3, refused.RootElement.GetProperty("responseHeadersToAdd").GetArrayLength());
        Assert.Equal("WEEK", refused.RootElement.GetProperty("statuses")[2].GetProperty("currentLimit").GetProperty("unit").GetString());
    }

    /// <summary>What a reader of the description sees of one operation, in all its parts.</summary>
    [Fact]
    public async Task Description_OfACredit_HasWordsRangesProblemsAndTheToken()
    {
        await using var node = await TestNode.StartAsync();
        using var document = JsonDocument.Parse(await node.Client.GetStringAsync("/openapi/v1.json"));
        var operation = document.RootElement.GetProperty("paths").GetProperty("/v1/buckets/{rule}/{key}/credit").GetProperty("post");
        var request = document.RootElement.GetProperty("components").GetProperty("schemas").GetProperty("CreditRequest");
        var permits = request.GetProperty("properties").GetProperty("permits");

        Assert.Equal("Adds permits to a prepaid bucket", operation.GetProperty("summary").GetString());
        Assert.Contains("A credit is added only once for each id", operation.GetProperty("description").GetString(), StringComparison.Ordinal);
        Assert.Equal("The credit.", operation.GetProperty("requestBody").GetProperty("description").GetString());
        Assert.All(operation.GetProperty("parameters").EnumerateArray(), parameter => Assert.NotEmpty(parameter.GetProperty("description").GetString()!));
        Assert.Equal(
            ["200", "400", "401", "403", "404", "409", "413", "415", "422", "503"],
            operation.GetProperty("responses").EnumerateObject().Select(response => response.Name).Order(StringComparer.Ordinal));
        Assert.Equal("token", Assert.Single(Assert.Single(operation.GetProperty("security").EnumerateArray()).EnumerateObject()).Name);
        Assert.Equal("permits", Assert.Single(request.GetProperty("required").EnumerateArray()).GetString());
        Assert.Equal(
            ("The number of permits to add or to take.", "integer", 1, 9007199254740992),
            (permits.GetProperty("description").GetString(), permits.GetProperty("type").GetString(), permits.GetProperty("minimum").GetInt64(), permits.GetProperty("maximum").GetInt64()));
    }

    [GeneratedRegex(@"\{\*+")]
    private static partial Regex CatchAll();

    [GeneratedRegex(@"\{[a-z]+\}")]
    private static partial Regex Parameter();

    [GeneratedRegex("\"\\$ref\": ?\"#/(?<path>[^\"]*)\"", RegexOptions.ExplicitCapture)]
    private static partial Regex Reference();
}
