using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Acceptance;

namespace Throttle.Tests.Cluster.Applications;

/// <summary>An endpoint names a rule that its throttle lacks.</summary>
public sealed class MissingRuleTests : IAsyncLifetime
{
    private static readonly Rule Api = LimitBy.SlidingLog("api", 2, "1h", "user");
    private static readonly Rule Other = LimitBy.SlidingLog("other", 3, "1h", "user");

    private readonly List<IAsyncDisposable> _parts = [];
    private IRules _rules = null!;
    private WebApplication _app = null!;

    public static TheoryData<string, OnError, int> Removals()
    {
        var rows = new TheoryData<string, OnError, int>();
        foreach (var engine in (string[])["process", "silo", "remote"])
        {
            rows.Add(engine, OnError.Allow, 4);
            rows.Add(engine, OnError.Deny, 0);
            rows.Add(engine, OnError.Local, 2);
        }

        return rows;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var part in Enumerable.Reverse(_parts))
        {
            await part.DisposeAsync();
        }
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public async Task Rule_ThatWasRemoved_FollowsItsLastOnError_AndDegradesTheHealth(string engine, OnError onError, int passed)
    {
        var rule = Api with { OnError = onError };
        await StartAsync(engine, [rule, Other]);
        Assert.Equal(2, await CountPassedAsync("/api?user=ann"));

        await _rules.ReplaceAsync([Other]);

        Assert.Equal(passed, await CountPassedAsync("/api?user=bob"));
        await ExpectHealthAsync(HealthStatus.Degraded);
        await _rules.ReplaceAsync([rule, Other]);
        await ExpectHealthAsync(HealthStatus.Healthy);
        Assert.Equal(2, await CountPassedAsync("/api?user=cy"));
    }

    [Theory]
    [InlineData("silo", OnError.Allow, 4)]
    [InlineData("silo", OnError.Deny, 0)]
    [InlineData("remote", OnError.Allow, 4)]
    [InlineData("remote", OnError.Deny, 0)]
    public async Task Rule_ThatWasNeverSeen_MakesTheApplicationUnhealthy_UntilItComes(string engine, OnError ofClient, int passed)
    {
        await StartAsync(engine, [Other], ofClient);

        await ExpectHealthAsync(HealthStatus.Unhealthy);
        Assert.Equal(passed, await CountPassedAsync("/api?user=ann"));
        await _rules.ReplaceAsync([Api, Other]);

        await ExpectHealthAsync(HealthStatus.Healthy);
        Assert.Equal(2, await CountPassedAsync("/api?user=ann"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task OtherRule_OfTheEndpoint_StillLimits(int waitSeconds)
    {
        await StartAsync("process", [Api, Other], maxWait: TimeSpan.FromSeconds(waitSeconds));

        await _rules.ReplaceAsync([Other]);

        Assert.Equal(3, await CountPassedAsync("/api-first?user=ann"));
        Assert.Equal(3, await CountPassedAsync("/api-last?user=bob"));
    }

    [Fact]
    public async Task Rule_ThatWasRenamed_GoesOnCounting()
    {
        await StartAsync("silo", [Api, Other]);
        Assert.Equal(1, await CountPassedAsync("/api?user=ann", requests: 1));

        await _rules.ReplaceAsync([Api with { Id = "public", Buckets = "api" }, Other]);

        Assert.Equal(1, await CountPassedAsync("/api?user=ann"));
    }

    [Fact]
    public async Task Lease_OfARemovedRuleThatCountsLocally_EndsWithItsRequest()
    {
        await StartAsync("process", [LimitBy.Concurrency("api", 1, "1h", "user") with { OnError = OnError.Local }, Other]);

        await _rules.ReplaceAsync([Other]);

        await Eventually.IsTrueAsync(async () => await CountPassedAsync("/api?user=ann") == 4, "one request follows the other");
    }

    private async Task StartAsync(string engine, Rule[] rules, OnError ofClient = OnError.Allow, TimeSpan maxWait = default)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        await AddEngineAsync(builder.Services, engine, rules, ofClient);
        builder.Services.AddRouting().AddHealthChecks().AddThrottle();
        builder.Services.AddThrottleMiddleware(options =>
        {
            options.Attributes = context => [("user", $"{context.Request.Query["user"]}")];
            options.MaxWait = maxWait;
        });
        _app = builder.Build();
        _parts.Add(_app);
        _app.UseThrottle();
        _app.MapGet("/api", () => "").RequireThrottle("api");
        _app.MapGet("/api-first", () => "").RequireThrottle(["api", "other"]);
        _app.MapGet("/api-last", () => "").RequireThrottle(["other", "api"]);
        await _app.StartAsync();
        _rules ??= _app.Services.GetRequiredService<IRules>();
    }

    private async Task AddEngineAsync(IServiceCollection services, string engine, Rule[] rules, OnError ofClient)
    {
        if (engine == "process")
        {
            services.AddThrottle(rules);
        }
        else if (engine == "silo")
        {
            services.AddOrleans(silo => silo.UseLocalhostClustering(FreePorts.Take(), 0).AddMemoryGrainStorage("throttle")
                .AddThrottleGrains(options => options.FirstRules = new(rules)));
            services.AddThrottleClient(options => options.OnError = ofClient);
        }
        else
        {
            var ofServer = new ServiceCollection().AddThrottle(rules).BuildServiceProvider();
            _parts.Add(ofServer);
            _rules = ofServer.GetRequiredService<IRules>();
            var server = await TableServer.StartAsync(ofServer, TimeProvider.System);
            _parts.Add(server);
            services.AddThrottleRemote($"http://127.0.0.1:{server.Grpc.Port}", options => options.OnError = ofClient);
        }
    }

    private Task ExpectHealthAsync(HealthStatus status) => Eventually.IsTrueAsync(
        async () => (await _app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status == status,
        $"the application is {status}");

    private async Task<int> CountPassedAsync(string path, int requests = 4)
    {
        var passed = 0;
        for (var i = 0; i < requests; i++)
        {
            using var response = await _app.GetTestClient().GetAsync(path);
            Assert.NotEqual(HttpStatusCode.InternalServerError, response.StatusCode);
            passed += response.IsSuccessStatusCode ? 1 : 0;
        }

        return passed;
    }
}
