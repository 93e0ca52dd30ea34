using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core.Time;
using Throttle.Remote;
using Throttle.Tests.Server.Grpc;
using Throttle.Tests.Server.Http;

namespace Throttle.Tests.Server.Remote;

/// <summary>The middleware of an application that does not know its rules, because a server has them.</summary>
public sealed class RemoteMiddlewareTests
{
    private const string Rules = """
        version: 1
        rules:
          - { id: links, match: { path: "/s/{code}/{n}", method: GET }, key: [code, n], limit: &two { algorithm: sliding-log, limit: 2, window: 1d } }
          - { id: keys, match: { path: /api/** }, key: [x-api-key|hash], limit: *two }
          - { id: users, match: { path: /me }, key: [user], limit: *two }
          - { id: general, match: { method: PUT, path: { not: /static/** } }, limit: *two }
        """;

    [Fact]
    public async Task Spellings_OfOneHandler_ShareItsBucketOnTheServer()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var remote = Connect(node);
        await using var app = await StartAsync(remote);

        var statuses = await StatusesAsync(app, "HEAD /base/S/aB/007/", "GET /s/aB/7", "GET /base/s/aB/7", "GET /base/s/Ab/7");

        Assert.Equal([200, 200, 429, 200], statuses);
    }

    [Fact]
    public async Task Attribute_ThatTheApplicationNeverSends_IsNamedByTheServer()
    {
        using var log = new LoggedWarnings();
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen, services => services.AddSingleton<ILoggerProvider>(log));
        using var remote = Connect(node);
        await using var app = await StartAsync(remote);

        await StatusesAsync(app, [.. Enumerable.Repeat("GET /api/orders", 110)]);

        var warning = Assert.Single(log.Lines, line => line.StartsWith("The rule", StringComparison.Ordinal));
        Assert.Contains("in the application, for a header call options.Headers.Add(\"x-api-key\")", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Attribute_ThatTheApplicationHasForSomeRequests_GetsNoWarning(bool isFromCode)
    {
        using var log = new LoggedWarnings();
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen, services => services.AddSingleton<ILoggerProvider>(log));
        using var remote = Connect(node);
        await using var app = await StartAsync(remote, options =>
        {
            options.Headers.Add(isFromCode ? "X-Other" : "X-Api-Key");
            options.Attributes = isFromCode ? _ => [("x-api-key", null!)] : null;
        });
        await app.Services.GetRequiredService<ServerComparison>().StartAsync();

        await StatusesAsync(app, [.. Enumerable.Repeat("GET /api/orders", 110)]);

        Assert.DoesNotContain(log.Lines, line => line.StartsWith("The rule", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task User_ThatTheApplicationCannotHave_IsNamedByTheServer(bool hasUsers)
    {
        using var log = new LoggedWarnings();
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen, services => services.AddSingleton<ILoggerProvider>(log));
        using var remote = Connect(node);
        await using var app = await StartAsync(remote, hasUsers ? options => options.User = _ => null : null);
        await app.Services.GetRequiredService<ServerComparison>().StartAsync();

        await StatusesAsync(app, [.. Enumerable.Repeat("GET /me", 110)]);

        Assert.Equal(!hasUsers, log.Contains("they lack the attribute 'user'; in the application, add authentication"));
    }

    [Theory]
    [InlineData("PUT /s/a/1", "X-Forwarded-Prefix: /static")]
    [InlineData("GET /api/orders", "X-Api-Key: K")]
    public async Task Header_ThatTheHandlerIgnores_EarnsNothingOnTheServer(string request, string field)
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var remote = Connect(node);
        await using var app = await StartAsync(remote, options => options.Headers.Add("X-Api-Key"));

        var refused = new List<bool>();
        for (var i = 0; i < 3; i++)
        {
            var answer = await RawHttp.SendAsync(new Uri(app.Urls.Single()).Port, request, "Host: a", field, $"X-Api-Key: {i}");
            refused.Add(answer.Status == 429);
        }

        Assert.Equal([false, false, true], refused);
    }

    [Fact]
    public async Task Application_WithManyPathBases_IsLimited()
    {
        await using var node = await TestNode.StartAsync(Rules, GrpcCaller.Listen);
        using var remote = Connect(node);
        await using var app = await StartAsync(remote, moreBases: 300);

        Assert.Equal([200, 200, 429], await StatusesAsync(app, "GET /s/a/7", "GET /base299/s/a/7", "GET /base/s/a/07"));
    }

    private static RemoteThrottle Connect(TestNode node) =>
        new(RemoteHarness.AddressOf(node.Node), RemoteHarness.OptionsOn(new VirtualTimeProvider(TestNode.Start)));

    private static async Task<WebApplication> StartAsync(
        Throttle.Core.IThrottle throttle, Action<ThrottleMiddlewareOptions>? configure = null, int moreBases = 0)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting().AddSingleton(throttle).AddThrottleMiddleware(configure);
        var app = builder.Build();
        app.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.All }).UsePathBase("/base");
        for (var i = 0; i < moreBases; i++)
        {
            app.UsePathBase($"/base{i}");
        }

        app.UseThrottle();
        app.MapMethods("/s/{code}/{n:int}", ["GET", "HEAD"], () => "in");
        await app.StartAsync();
        return app;
    }

    private static async Task<List<int>> StatusesAsync(WebApplication app, params string[] requests)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.Single()) };
        var statuses = new List<int>();
        foreach (var words in requests.Select(request => request.Split(' ')))
        {
            using var request = new HttpRequestMessage(new(words[0]), words[1]);
            using var answer = await client.SendAsync(request);
            statuses.Add((int)answer.StatusCode);
        }

        return statuses;
    }
}
