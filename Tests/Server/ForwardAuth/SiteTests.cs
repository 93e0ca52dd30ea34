using System.Text.Json.Nodes;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>One table of ordinary requests through each real proxy, with and without its sample.</summary>
[Trait("Category", "Exhaustive")]
public sealed class SiteTests
{
    private const string Origin = $"Origin: {SiteApplication.Origin}";
    private const string AsksForPut = "Access-Control-Request-Method: PUT";

    // The longest reason, of characters that need escapes.
    private static readonly string Reason = "<b>\"$host\"".PadRight(500, '€');

    private static readonly string Rules = $$"""
        version: 1
        rules:
          - { id: all, key: [ip], limit: { algorithm: token-bucket, capacity: 1000, refill: 1/h } }
          - { id: once, match: { path: /*/once.html }, limit: { algorithm: token-bucket, capacity: 1, refill: 1/h } }
          - { id: closed, match: { path: /closed.html }, limit: { algorithm: block, forbidden: true, reason: '{{Reason}}' } }
        """;

    private static readonly SiteRequest[] Ordinary =
    [
        new(200, "GET /page?rule=closed&q=%F8"),
        new(200, "HEAD /page"),
        new(200, "DELETE /page", "Authorization: Basic !", "Idempotency-Key: \""),
        new(200, "POST /large") { BodyBytes = 12_000_000 },
        new(200, "PUT /chunked", "Transfer-Encoding: chunked") { BodyBytes = 2_000_000 },
        new(200, "POST /expecting", "Expect: 100-continue") { BodyBytes = 2_000_000 },
        new(200, "GET /files/"),
        new(200, "GET /spa/users/ann"),
        new(200, "POST /named/page") { BodyBytes = 10 },
        new(200, "GET /fallback/page"),
        new(401, "GET /status/401"),
        new(403, "GET /status/403"),
        new(404, "GET /status/404"),
        new(429, "GET /status/429"),
        new(502, "GET /status/502"),
        new(401, "GET /password") { Cost = 0 },
        new(403, "GET /denied") { Cost = 0 },
        new(404, "GET /files/404"),
        new(403, "GET /files/empty/") { Proxies = ["nginx"] },
        new(404, "GET /files/empty/") { Proxies = ["caddy"] },
        new(101, "GET /socket"),
        new(200, "GET /events", "Accept: text/event-stream"),
        new(206, "GET /document", "Range: bytes=10-19"),
        new(304, "GET /document", "If-None-Match: *"),
        new(412, "GET /document", "If-Match: \"2\""),
        new(206, "GET /spa/range", "Range: bytes=1-3") { Proxies = ["nginx", "caddy"] },
        new(304, "GET /spa/cached", "If-None-Match: *") { Proxies = ["nginx", "caddy"] },
        new(204, "OPTIONS /preflight", Origin, AsksForPut),
        new(204, "OPTIONS /foreign", "Origin: https://other.example", AsksForPut),
        new(200, "PUT /cross-origin", Origin, "Sec-Fetch-Site: cross-site", "Cookie: a=1"),
        new(200, "GET /latin-1", "Cookie: name=bj\u00F8rn", "X-Name: \u00FF\u0080\ta\u00C3", "Referer: /\u00E9"),
        new(200, "GET /utf-8", "Cookie: name=bj\u00C3\u00B8rn", "X-Empty: "),
        new(200, "GET /controls", "Cookie: a=\u0001\u007F") { Proxies = ["nginx"] },
        new(200, "GET /caf%E9/caf%C3%A9/a%20b;c=100%25"),
        new(200, "GET /api/v4/projects/group%2Fproject/repository/files/src%2Fa.cs"),
        new(200, "GET /@scope%2fname"),
        new(200, "PUT /api/queues/%2F/mail") { BodyBytes = 10 },
        new(200, "GET /users/DOMAIN%5Cann"),
        new(200, "GET /users/DOMAIN\\ann"),
        new(200, "GET /images/https%3A%2F%2Fcdn.example%2Fa%2F..%2Fb.png"),
        new(200, "GET /assets/css//../logo.png"),
        new(200, "GET /search/two%0D%0Alines%09"),
        new(200, "GET /gbk/%C1%AA%CF%B5"),
        new(200, "GET /spa/a%2Fb"),
        new(400, "GET /search/100%") { Cost = 0 },
        new(200, "GET /spa/caf\u00E9"),
        new(200, "GET /spa/query?q=\u00E9") { Proxies = ["nginx", "caddy"] },
        new(200, "GET /many-headers", [.. Enumerable.Range(0, 950).Select(i => $"X-{i}: a")]),
        new(200, "GET /large-headers", [.. Enumerable.Range(0, 4).Select(i => $"X-{i}: {new string('a', 8170)}")]),
        new(200, "GET /large-cookie", $"Cookie: a={new string('a', 120_000)}") { Proxies = ["caddy", "traefik"] },
    ];

    [ProgramFact("nginx")]
    public Task Nginx_WithTheSample_ServesTheSameSite() => RunAsync("nginx");

    [ProgramFact("nginx")]
    public Task Nginx_WithErrorPagesAndCorsFields_ServesTheSameSite() => RunAsync("nginx", $"""
        error_page 403 404 500 502 /files/error.html;
        add_header Access-Control-Allow-Origin {SiteApplication.Origin} always;
        add_header Access-Control-Allow-Credentials true always;
        """);

    [ProgramFact("nginx")]
    public Task Nginx_WithAPageFor401_ServesTheSameSite() =>
        RunAsync("nginx", "error_page 401 403 404 /files/error.html; proxy_intercept_errors on;", hasReason: false);

    [ProgramFact("caddy")]
    public Task Caddy_WithTheSample_ServesTheSameSite() => RunAsync("caddy");

    [ProgramFact("caddy")]
    public Task Caddy_WithCorsFields_ServesTheSameSite() =>
        RunAsync("caddy", $"header {{\nAccess-Control-Allow-Origin {SiteApplication.Origin}\ndefer\n}}");

    [ProgramFact("traefik")]
    public Task Traefik_WithTheSample_ServesTheSameSite() => RunAsync("traefik");

    private static async Task RunAsync(string program, string lines = "", bool hasReason = true)
    {
        using TempFolder files = new(), plainFolder = new(), limitedFolder = new();
        SiteConfiguration.WriteFiles(files);
        await using var application = await SiteApplication.StartAsync();
        await using var node = await TestNode.StartAsync(Rules);
        var port = new Uri(application.Urls.Single()).Port;
        await using var plain = await StartAsync(plainFolder, SiteConfiguration.Plain(program, port));
        await using var limited = await StartAsync(limitedFolder, SampleProxy.ReadSample(program, node.Address.Port, port, false));

        var faults = new List<string>();
        foreach (var request in Ordinary.Where(request => request.Proxies.Contains(program)))
        {
            var before = await RemainingAsync(node);
            var expected = await request.SendAsync(plain.Port);
            var actual = await request.SendAsync(limited.Port);
            var cost = before - await RemainingAsync(node);
            var differences = expected.Except(actual).Concat(actual.Except(expected)).Where(IsOfTheSite).ToArray();
            if (differences.Length > 0 || cost != request.Cost || expected[0] != $"{request.Status}")
            {
                var shown = string.Join(" | ", differences.Select(ApiProblem.Shorten)).ReplaceLineEndings(" ");
                faults.Add($"{request.Line}: {expected[0]} became {actual[0]}, and counted {cost} times. {shown}");
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
        await ExpectRefusalsAsync(limited.Port, program);
        await ExpectBlockAsync(limited.Port, hasReason);

        Task<SampleProxy> StartAsync(TempFolder folder, string configuration) =>
            SampleProxy.StartAsync(program, folder, SiteConfiguration.AddSite(program, configuration, files.Root, lines));
    }

    private static async Task ExpectRefusalsAsync(int port, string program)
    {
        var allowed = await ExpectAsync(port, new(200, "GET /spa/once.html"));
        Assert.Equal(program != "traefik", allowed.Any(line => line.Split("\"once\";r=0").Length == 2));
        foreach (var line in new[] { "PUT /api/once.html", "GET /spa/once.html", "HEAD /named/once.html", "GET /fallback/once.html" })
        {
            var refused = await ExpectAsync(port, new(429, line, Origin, "Cookie: a=1", "Throttle-Status: 200", AsksForPut));
            Assert.Contains("retry-after: 3600", refused);
            Assert.Contains($"access-control-allow-origin: {SiteApplication.Origin}", refused);
            Assert.Contains("access-control-allow-credentials: true", refused);
            Assert.Contains("access-control-expose-headers: Retry-After, RateLimit, RateLimit-Policy", refused);
            Assert.Equal(program != "traefik", refused.Contains("x-frame-options: DENY"));
        }

        foreach (var target in new[] { "/a%2Fb/once.html", "/api%2Fonce.html", "/api%5Conce.html", "/a/b/..%2Fonce.html" })
        {
            await ExpectAsync(port, new(429, $"GET {target}"));
        }

        // Only the application writes this field.
        var preflight = await ExpectAsync(port, new(204, "OPTIONS /api/once.html", Origin, AsksForPut));
        Assert.Contains("access-control-allow-methods: PUT", preflight);
        var foreign = await ExpectAsync(port, new(429, "GET /api/once.html", "Origin: https://other.example"));
        Assert.DoesNotContain("access-control-allow-origin: https://other.example", foreign);
    }

    private static async Task ExpectBlockAsync(int port, bool hasReason)
    {
        await ExpectAsync(port, new(403, "OPTIONS /closed.html", Origin, AsksForPut));
        var blocked = await ExpectAsync(port, new(403, "POST /closed.html") { BodyBytes = 10 });
        Assert.Equal(hasReason, blocked.Contains("content-type: application/problem+json"));
        if (hasReason)
        {
            Assert.Equal(Reason, (string?)JsonNode.Parse(blocked[^1])!["detail"]);
        }
    }

    private static async Task<string[]> ExpectAsync(int port, SiteRequest request)
    {
        var answer = await request.SendAsync(port);
        Assert.True(answer[0] == $"{request.Status}", $"{request.Line}: {string.Join('\n', answer)}");
        return answer;
    }

    private static bool IsOfTheSite(string line) => line.Split(':')[0] is not ("date" or "ratelimit" or "ratelimit-policy");

    private static async Task<long> RemainingAsync(TestNode node) =>
        (long)JsonNode.Parse(await node.Client.GetStringAsync("/v1/buckets/all/127.0.0.1"))!["remaining"]!;
}
