using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Replicas;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>A web application with <c>AddThrottleRedis</c> in this process. It has an endpoint for each of its rules.</summary>
internal sealed class TestReplica(WebApplication app, LoggedWarnings log) : IAsyncDisposable
{
    public IServiceProvider Services => app.Services;

    public IThrottle Throttle => Services.GetRequiredService<IThrottle>();

    public IRules Rules => Services.GetRequiredService<IRules>();

    public Replica Replica => Services.GetRequiredService<Replica>();

    public LoggedWarnings Log => log;

    public HttpClient Client => field ??= app.GetTestClient();

    /// <summary>An address at which nothing listens.</summary>
    public static string NoRedis => $"127.0.0.1:{FreePorts.Take()},connectRetry=0";

    /// <summary>Keeps the silo on this machine, and alive on a busy one.</summary>
    public static void Configure(ThrottleRedisOptions options)
    {
        options.AdvertisedAddress = IPAddress.Loopback;
        options.ConfigureSilo += silo => ((ISiloBuilder)silo).Configure<ClusterMembershipOptions>(
            membership => membership.MaxProbeTimeout = Patience.OfTest);
    }

    public static Task<TestReplica> StartAsync(string? redis, params Rule[] rules) => StartAsync(redis, rules, _ => { });

    public static async Task<TestReplica> StartAsync(
        string? redis, Rule[] rules, Action<IServiceCollection> add, Action<WebApplication>? map = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Tests" });
        var log = new LoggedWarnings();
        builder.Logging.AddProvider(log);
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().AddThrottle(rules).AddThrottleRedis(redis, Configure);
        builder.Services.AddThrottleMiddleware(options => options.Attributes = context => [("user", $"{context.Request.Query["user"]}")]);
        builder.Services.AddHealthChecks().AddThrottle();
        add(builder.Services);
        var app = builder.Build();
        app.UseThrottle();
        Array.ForEach(rules, rule => app.MapGet($"/{rule.Id}", () => "").RequireThrottle(rule.Id));
        map?.Invoke(app);
        try
        {
            await app.StartAsync();
            return new(app, log);
        }
        catch (Exception)
        {
            await app.DisposeAsync();
            throw;
        }
    }

    public static async Task<TestReplica> JoinAsync(RedisServer redis, Rule[] rules, Action<IServiceCollection>? add = null)
    {
        var replica = await StartAsync(redis.ConnectionString, rules, add ?? (_ => { }));
        await replica.JoinedAsync();
        return replica;
    }

    public Task JoinedAsync() => Eventually.IsTrueAsync(() => Replica.Silo is not null, "the replica has joined");

    /// <summary>Returns how many of some requests reach the handler.</summary>
    public async Task<int> CountPassedAsync(string rule, string user, int requests)
    {
        var passed = 0;
        for (var i = 0; i < requests; i++)
        {
            using var response = await Client.GetAsync($"/{rule}?user={user}");
            passed += response.IsSuccessStatusCode ? 1 : 0;
        }

        return passed;
    }

    public async Task<HealthReportEntry> CheckHealthAsync()
    {
        var report = await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return report.Entries.Single().Value;
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }
}
