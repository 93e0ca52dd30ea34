using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Rules;
using Throttle.Server.Replay;
using Throttle.Server.RuleFiles;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.ForwardAuth;

/// <summary>The same requests through each real proxy: with Throttle, in the replay of its log, and with Throttle down.</summary>
public sealed class SampleProxyTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: login, match: { path: /login, method: POST }, key: [ip], limit: { algorithm: token-bucket, capacity: 1, refill: 1/d } }
          - { id: wide, match: { path: /items }, key: [ip], limit: { algorithm: token-bucket, capacity: 100, refill: 1/s } }
        """;

    private static readonly (string Target, string Header)[] Logins =
    [
        ("/login?rule=wide", "Accept: */*"), ("/login?next=1", "X-Forwarded-For: 192.0.2.1"), ("/%6Cogin", "X-Forwarded-Uri: /items"),
        ("//login", "X-Original-URI: /items"), ("/a/../login", "X-Original-Method: GET"), ("/login?", "Forwarded: for=192.0.2.1"),
        ("/login", "Sec-Fetch-Site: cross-site"), ("/login", "Authorization: Bearer of-the-application"),
        ("/login", "Content-Type: application/grpc"), ("/login", "Content-Type: application/grpc-web+proto"),
        ("/login", "Connection: X-Forwarded-Uri, X-Forwarded-Method, X-Forwarded-For"),
    ];

    [ProgramFact("nginx")]
    public Task Nginx_AsShipped_LimitsAndFailsClosed() => RunAsync("nginx", HttpStatusCode.InternalServerError);

    [ProgramFact("nginx")]
    public Task Nginx_WithItsOpenLines_LimitsAndFailsOpen() => RunAsync("nginx", HttpStatusCode.OK);

    [ProgramFact("caddy")]
    public Task Caddy_AsShipped_LimitsAndFailsClosed() => RunAsync("caddy", HttpStatusCode.BadGateway);

    [ProgramFact("caddy")]
    public Task Caddy_WithItsOpenLines_LimitsAndFailsOpen() => RunAsync("caddy", HttpStatusCode.OK);

    [ProgramFact("traefik")]
    public Task Traefik_AsShipped_LimitsAndFailsClosed() => RunAsync("traefik", HttpStatusCode.InternalServerError);

    private static async Task RunAsync(string program, HttpStatusCode whileDown)
    {
        using var folder = new TempFolder();
        await using var application = await StartEchoAsync();

        // The system gives a port of FreePorts to no other server after this one has stopped.
        var port = FreePorts.Take();
        SampleProxy? proxy = null;
        try
        {
            await using (await TestNode.StartAsync(Rules, server => server.Options.Urls = [$"http://127.0.0.1:{port}"]))
            {
                var sample = SampleProxy.ReadSample(program, port, new Uri(application.Urls.Single()).Port, whileDown == HttpStatusCode.OK);

                // nginx would refuse a long path itself.
                sample = sample.Replace("listen 80;", "listen 80; large_client_header_buffers 4 16k;", StringComparison.Ordinal);
                proxy = await SampleProxy.StartAsync(program, folder, sample);
                await ExpectLimitsAsync(proxy, copiesFields: program != "traefik");
                var log = folder.PathOf(SampleProxy.AccessLog);
                await Eventually.IsTrueAsync(async () => await RefusalsOfAsync(log) == Logins.Length, "the replay refuses the same logins");
                await ExpectBadRequestsClosedAsync(proxy);
            }

            using var answer = await proxy.Client.PostAsync("/login?next=1", new StringContent("secret"));
            Assert.Equal(whileDown, answer.StatusCode);
            Assert.Equal(whileDown == HttpStatusCode.OK, await answer.Content.ReadAsStringAsync() == "POST /login?next=1 secret");
        }
        finally
        {
            await (proxy?.DisposeAsync() ?? default);
        }
    }

    private static async Task ExpectLimitsAsync(SampleProxy proxy, bool copiesFields)
    {
        Assert.Equal("GET /items?page=2 ", await proxy.Client.GetStringAsync("/items?page=2"));
        using var free = await proxy.Client.GetAsync("/free");
        Assert.Equal((HttpStatusCode.OK, false), (free.StatusCode, free.Headers.Contains("RateLimit")));
        using var first = await proxy.Client.PostAsync("/login", new StringContent("secret"));
        Assert.Equal("POST /login secret", await first.Content.ReadAsStringAsync());
        first.Headers.TryGetValues("RateLimit", out var values);
        Assert.Equal(copiesFields ? "\"login\";r=0;t=86400" : null, values?.Single());
        foreach (var (target, header) in Logins)
        {
            var (status, text) = await RawHttp.SendAsync(proxy.Port, $"POST {target}", "Host: shop.example", "Content-Length: 0", header);
            Assert.True(status == 429, $"{target} with {header}: {text}");
            Assert.Contains("Retry-After: 86400", text, StringComparison.OrdinalIgnoreCase);
            Assert.Contains("RateLimit: \"login\";r=0;t=86400", text, StringComparison.OrdinalIgnoreCase);
        }
    }

    /// <summary>A 400 or 431 of Throttle is no outage, so these must not pass. The application would accept both.</summary>
    private static async Task ExpectBadRequestsClosedAsync(SampleProxy proxy)
    {
        foreach (var (target, count) in new[] { ("/".PadRight(9000, 'a'), 0), ("/login", 1500) })
        {
            string[] headers = ["Host: shop.example", "Content-Length: 0", .. Enumerable.Range(0, count).Select(i => $"X-{i}: a")];
            var (status, _) = await RawHttp.SendAsync(proxy.Port, $"POST {target}", headers);
            Assert.InRange(status, 400, 502);
        }
    }

    private static async Task<long> RefusalsOfAsync(string log)
    {
        using var input = ReplayInput.Open(log, () => Stream.Null);

        // The proxy is the first one, so the X-Forwarded-For in its log is the client's own claim.
        using var lines = ReplayLines.Read(input, new(new RequestForm { Proxies = TrustedProxies.None }), null);
        return (await TrafficReplay.RunAsync(new RuleSet(RuleFileReader.Read(Rules)), lines)).Refused;
    }

    private static async Task<WebApplication> StartEchoAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            kestrel.Limits.MaxRequestHeaderCount = 2000;
            kestrel.Limits.MaxRequestLineSize = 20_000;
        });
        var app = builder.Build();
        app.Run(async context =>
        {
            var request = context.Request;
            using var body = new StreamReader(request.Body);
            var echo = Encoding.UTF8.GetBytes($"{request.Method} {request.Path}{request.QueryString} {await body.ReadToEndAsync()}");

            // Go's reverse proxy can cut off a chunked answer that begins just after the request's body: traefik/traefik#11767.
            context.Response.ContentLength = echo.Length;
            await context.Response.Body.WriteAsync(echo);
        });
        await app.StartAsync();
        return app;
    }
}
