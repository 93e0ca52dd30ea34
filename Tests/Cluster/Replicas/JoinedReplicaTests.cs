using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using StackExchange.Redis;
using Throttle.Client.Connections;
using Throttle.Core;
using Throttle.Core.Certificates;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Persistence.Redis;
using Throttle.Replicas;
using Throttle.Tests.Cluster.Queues;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>Applications with <c>AddThrottleRedis</c> in this process, on a real Redis.</summary>
[Trait("Category", "Exhaustive")]
public sealed class JoinedReplicaTests
{
    private static readonly Rule Short = LimitBy.SlidingLog("api", 4, "1m", "user");
    private static readonly Rule Mail = LimitBy.Queue("mail", 10, "100/s", "user");

    [RedisFact]
    public async Task Replicas_WithAnAddressOrAMultiplexer_ShareLimitsOverridesAndQueues()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var multiplexer = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        var worker = new Worker();
        await using var first = await TestReplica.JoinAsync(redis, [Short, Mail], AddWorker);
        await using var second = await TestReplica.StartAsync(null, [Short, Mail], services => AddWorker(services.AddThrottleRedis(multiplexer)));

        // These calls wait for the join.
        var answer = await second.Services.GetRequiredService<IWorkQueues>().EnqueueAsync("mail", "ann", new("1", default));
        await second.Rules.SetOverrideAsync(new("api", "bob", new BlockSpec(), EditNote.Program));

        Assert.Equal((3, 1), (await first.CountPassedAsync("api", "ann", 3), await second.CountPassedAsync("api", "ann", 3)));
        Assert.Equal(0, await first.CountPassedAsync("api", "bob", 1));
        Assert.True(answer.IsAccepted);
        await worker.GotAsync("ann", 1);

        void AddWorker(IServiceCollection services) => services.AddScoped<IWorkProcessor>(_ => worker);
    }

    [RedisFact]
    public async Task Request_UnderARuleThatFailsClosedOrSpendsABalance_WaitsForTheJoin()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var replica = await TestReplica.StartAsync(
            redis.ConnectionString, Short with { OnError = OnError.Deny }, LimitBy.Credits("paid", 2, 2, "user"));

        var passed = await Task.WhenAll(replica.CountPassedAsync("api", "ann", 6), replica.CountPassedAsync("paid", "ann", 6));

        Assert.Equal([4, 2], passed);
    }

    [RedisFact]
    public async Task Lease_FromBeforeTheJoin_IsRenewedAndEndedAfterIt()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.StopAsync();
        await using var replica = await TestReplica.StartAsync($"127.0.0.1:{redis.Port}", LimitBy.Concurrency("api", 1, "10m", "user"));
        var local = await replica.Throttle.AcquireAsync([("user", "ann")]);
        await redis.StartAgainAsync();
        await replica.JoinedAsync();
        var shared = await replica.Throttle.AcquireAsync([("user", "ann")]);

        Assert.Equal((true, false), (local.IsLocal, shared.IsLocal));
        Assert.NotNull(await replica.Throttle.RenewLeaseAsync(local));
        Assert.True(await replica.Throttle.EndLeaseAsync(local.Lease!));
        Assert.False((await replica.Throttle.AcquireAsync([("user", "ann")])).IsAllowed);
    }

    [RedisFact]
    public async Task Stop_ThatIsHeldUp_CancelsTheOthersWhileTheSiloCanSettleTheirHolds()
    {
        await using var redis = await RedisServer.StartAsync();
        Rule[] rules = [LimitBy.Credits("paid", 5, 5, "user")];
        await using var staying = await TestReplica.JoinAsync(redis, rules);
        var request = new EndlessRequest();
        var stopping = await TestReplica.JoinAsync(redis, rules, services => services.AddHostedService(_ => request));
        request.Hold = await stopping.Throttle.HoldAsync(new([("user", "ann")], Cost: 3));

        await stopping.DisposeAsync();

        Assert.Equal(5, await staying.CountPassedAsync("paid", "ann", 6));
        Assert.True(stopping.Log.Contains("has held up the stop"));
    }

    [RedisFact]
    public async Task SiloPort_RefusesStrangers_AndThereIsNoGateway()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var otherRedis = await RedisServer.StartAsync();
        await using var replica = await TestReplica.JoinAsync(redis, [Short]);
        var endpoints = replica.Replica.Silo!.Find<IOptions<EndpointOptions>>()!.Value;
        var port = endpoints.SiloListeningEndpoint!;

        await Assert.ThrowsAsync<AuthenticationException>(() => SiloContact.TryAsync(port, certificate: null, CancellationToken.None));
        await Assert.ThrowsAsync<AuthenticationException>(async () =>
            await SiloContact.TryAsync(port, await CertificateOfAsync(otherRedis), CancellationToken.None));
        Assert.Equal(0, await SiloStranger.CountAnswerBytesAsync(port, await CertificateOfAsync(otherRedis)));
        Assert.Equal(0, await SiloStranger.CountAnswerBytesAsync(port, certificate: null));
        Assert.NotEqual(0, await SiloStranger.CountAnswerBytesAsync(port, await CertificateOfAsync(redis)));
        Assert.Equal((0, null), (endpoints.GatewayPort, endpoints.GatewayListeningEndpoint));

        async Task<CertificateFiles> CertificateOfAsync(RedisServer store)
        {
            var ids = ReplicaIds.Of(new(), replica.Services.GetRequiredService<IHostEnvironment>());
            await using var link = await RedisLink.OpenAsync(RedisAddress.Parse(store.ConnectionString), "unused");
            return await new ReplicaKeys(ids).AgreeOnCertificateAsync(link);
        }
    }

    [RedisFact]
    public async Task Replicas_ThatCannotReachEachOther_SaySoOnce_AndNameTheRemoteClient()
    {
        await using var redis = await RedisServer.StartAsync();

        // The first one listens on another port than it advertises.
        await using var first = await TestReplica.JoinAsync(redis, [Short], services => services.Configure<ThrottleRedisOptions>(
            options => options.ConfigureSilo += silo => ((ISiloBuilder)silo).Configure<EndpointOptions>(
                endpoints => endpoints.SiloListeningEndpoint = new(IPAddress.Loopback, 0))));
        await using var second = await TestReplica.StartAsync(redis.ConnectionString, Short);

        foreach (var replica in (TestReplica[])[second, first])
        {
            await Eventually.IsTrueAsync(() => replica.Log.Contains("AddThrottleRemote"), "the log names the remote client");
            await Eventually.IsTrueAsync(
                async () => (await replica.CheckHealthAsync()).Description?.Contains("AddThrottleRemote", StringComparison.Ordinal) == true,
                "the health names the remote client");
            Assert.Equal(HealthStatus.Degraded, (await replica.CheckHealthAsync()).Status);
            Assert.Equal(4, await replica.CountPassedAsync("api", "ann", 5));
        }

        // Apart from these, ASP.NET Core logs each health check, and the middleware its local counts.
        string[] others = ["Health check", "Rule 'api'"];
        Assert.Single(second.Log.Lines, line => !others.Any(start => line.StartsWith(start, StringComparison.Ordinal)));
        Assert.Single(first.Log.Lines, line => !others.Any(start => line.StartsWith(start, StringComparison.Ordinal)));
    }

    [RedisFact]
    public async Task Port_ThatIsTaken_IsNamed_AndUsedOnceItIsFree()
    {
        await using var redis = await RedisServer.StartAsync();
        var port = FreePorts.Take();
        using var other = new TcpListener(IPAddress.Loopback, port);
        other.Start();
        await using var replica = await TestReplica.StartAsync(
            redis.ConnectionString, [Short], services => services.Configure<ThrottleRedisOptions>(options => options.Port = port));

        await Eventually.IsTrueAsync(() => replica.Log.Contains($"The port {port} cannot be used"), "the log names the port");
        other.Stop();
        await replica.JoinedAsync();

        Assert.Equal(port, replica.Replica.Silo!.Find<ILocalSiloDetails>()!.SiloAddress.Endpoint.Port);
    }

    [RedisFact]
    public async Task Silo_ThatIsDeclaredDead_IsReplaced_WithThePresentOverrides_AndOneSetOfMetrics()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var first = await TestReplica.JoinAsync(redis, [Short]);
        await using var second = await TestReplica.JoinAsync(redis, [Short]);
        await first.Rules.SetOverrideAsync(new("api", "bob", new BlockSpec(), EditNote.Program));
        var dead = second.Replica.Silo!;
        var overrides = second.Rules.Overrides;

        await first.Replica.Silo!.Find<IClusterMembershipService>()!.TryKill(dead.Find<ILocalSiloDetails>()!.SiloAddress);
        await Eventually.IsTrueAsync(() => second.Replica.Silo != dead, "the silo is given up");
        await Eventually.IsTrueAsync(() => TryUnblockAsync(first), "the rules can be edited");
        await Eventually.IsTrueAsync(() => second.Replica.Silo is not null, "another silo has joined");

        await Eventually.IsTrueAsync(() => overrides.IsEmpty, "the override is gone");
        Assert.Equal((3, 1), (await second.CountPassedAsync("api", "bob", 3), await first.CountPassedAsync("api", "bob", 3)));
        Assert.True(second.Log.Contains("declared this one dead"));
        Assert.Equal(1, CountInstruments(second, "throttle.decisions"));
        Assert.Equal(1, CountInstruments(second, "throttle.rules.version"));
    }

    [RedisFact]
    public async Task Restart_OfTheOnlyReplica_KeepsCountsAndEdits()
    {
        await using var redis = await RedisServer.StartAsync();
        var daily = LimitBy.SlidingLog("daily", 3, "1d", "user");
        await using (var before = await TestReplica.JoinAsync(redis, [Short, daily]))
        {
            await before.Rules.ReplaceAsync([Short, daily, LimitBy.Unlimited("added")]);
            Assert.Equal((3, 2), (await before.CountPassedAsync("api", "ann", 3), await before.CountPassedAsync("daily", "ann", 2)));
        }

        await using var after = await TestReplica.JoinAsync(redis, [Short, daily]);

        Assert.Equal(1, await after.CountPassedAsync("daily", "ann", 3));
        Assert.Equal(3, after.Rules.Current.Rules.Length);
        Assert.True(after.Log.Contains("differ from the declared ones"));
        Assert.False(after.Log.Contains("lost"));
    }

    [RedisFact]
    public async Task Console_OnAReplica_ShowsTheCluster()
    {
        await using var redis = await RedisServer.StartAsync();
        await using var other = await TestReplica.JoinAsync(redis, [Short]);
        await using var replica = await TestReplica.StartAsync(
            redis.ConnectionString,
            [Short with { OnlyByName = true }],
            services => services.AddThrottleConsole(),
            app => app.MapThrottleConsole("/ops").AllowAnonymous());
        await replica.JoinedAsync();
        await replica.CountPassedAsync("api", "ann", 5);

        string[] paths = ["rules", "history", "usage", "cluster", "audit", "buckets/api", "buckets/api/ann", "overrides", "search?key=ann"];
        foreach (var path in paths)
        {
            using var response = await replica.Client.GetAsync($"/ops/v1/{path}");
            Assert.True(response.IsSuccessStatusCode, $"{path}: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        }

        Assert.Contains("\"ann\"", await replica.Client.GetStringAsync("/ops/v1/buckets/api"), StringComparison.Ordinal);
    }

    private static async Task<bool> TryUnblockAsync(TestReplica replica) =>
        await Record.ExceptionAsync(() => replica.Rules.RemoveOverrideAsync("api", "bob").AsTask()) is null;

    private static int CountInstruments(TestReplica replica, string name)
    {
        var scope = replica.Services.GetRequiredService<IMeterFactory>();
        var count = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => count += instrument.Meter.Scope == scope && instrument.Name == name ? 1 : 0;
        listener.Start();
        return count;
    }

    /// <summary>Holds up the stop until the host aborts it, and then releases its hold.</summary>
    private sealed class EndlessRequest : IHostedService
    {
        public IAsyncDisposable? Hold { get; set; }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            await new TaskCompletionSource().Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Hold!.DisposeAsync();
        }
    }
}
