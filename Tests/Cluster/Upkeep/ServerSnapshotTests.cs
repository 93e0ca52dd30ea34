using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Throttle.Core.Rules;
using Throttle.Grains.Queues;
using Throttle.Grains.Snapshots;
using Throttle.Server.Hosting;
using Throttle.Silo.Data;
using Throttle.Tests.Cluster.Silo;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>The snapshot of a server with a data folder, as its operator meets it.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ServerSnapshotTests
{
    private const string Take = "POST /v1/acquire {'attributes':{'user':'ann'}}";
    private const string Rules = """
        version: 1
        rules:
          - { id: jobs, key: [user], on-error: deny, durability: memory, limit: { algorithm: concurrency, limit: 3, lease: 1h } }
        """;

    [Fact]
    public async Task Export_OfAStoppedServer_CarriesItsMemoryToAnotherStore()
    {
        await using var server = await StartAsync();
        await using var other = new DataServer();
        await server.StopAsync();

        using var file = await BackupTests.ExportAsync(server.Offline);
        await BackupTests.ImportAsync(file, other.Offline);
        await other.StartAsync(hasRuleFile: false);

        Assert.Equal((2, 3), (await other.RemainingAsync("jobs/ann"), await other.RemainingAsync("jobs/bob")));
    }

    [Fact]
    public async Task Start_ThatFailsOnATakenPort_KeepsTheSnapshot()
    {
        await using var server = await StartAsync();
        await server.StopAsync();
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();

        await Assert.ThrowsAsync<ServerStartException>(() => SiloServer.StartAsync(
            [("Cluster:Data", server.Folder.Root), ("Urls", $"http://{taken.LocalEndpoint}")], new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero)));
        await server.StartAsync();

        Assert.Equal((2, 3), (await server.RemainingAsync("jobs/ann"), await server.RemainingAsync("jobs/bob")));
    }

    [Fact]
    public async Task Start_AfterAFirstOneThatOnlyCreatedTheFolder_PresumesNoUse()
    {
        await using var server = new DataServer();
        server.Folder.Write("rules.yaml", Rules);
        DataFolder.Open(server.Folder.Root).Dispose();

        await server.StartAsync();

        Assert.Equal(3, await server.RemainingAsync("jobs/ann"));
    }

    [Fact]
    public async Task Start_WithAnEditedRuleFile_AppliesItBeforeItListensOrDelivers()
    {
        await using var old = new DataServer();
        await old.StartAsync();
        await old.SendAllAsync("POST /v1/queues/mail/a?id=1 {}");
        await old.StopAsync();
        var path = old.Folder.PathOf("rules.yaml");
        var text = await File.ReadAllTextAsync(path);
        await File.WriteAllTextAsync(path, text.Replace("id: daily", "id: edited", StringComparison.Ordinal));
        FirstRules? seen = null;

        await using var server = await SiloServer.StartAsync(
            [("Cluster:Data", old.Folder.Root), ("Rules", path)],
            addServices: services => services.AddSingleton<IIncomingGrainCallFilter>(provider => seen = new(provider)));
        await Eventually.IsTrueAsync(() => seen?.AtWaking is not null, "the queues are woken");

        Assert.Equal(("edited", "edited"), (seen!.AtStart, seen.AtWaking));
    }

    [Fact]
    public async Task Refusal_AfterALoss_IsExplainedCountedAndWarnedOf()
    {
        await using var server = await StartAsync();
        await server.DamageAsync(SnapshotStore.Name);
        await server.StartAsync();

        await server.SendAsync(Take, status: 429);
        await server.SendAsync(Take, status: 429);
        var explained = await server.SendAsync("GET /v1/explain?rule=jobs&key=ann");

        Assert.Equal(3_600, explained.GetProperty("presumedUntil").GetDecimal() - explained.GetProperty("lostAt").GetDecimal());
        Assert.Contains("lost with a server at 2026-01-01 11:5", explained.GetProperty("explanation").GetString(), StringComparison.Ordinal);
        Assert.Empty(explained.GetProperty("leases").EnumerateArray());
        Assert.Contains("presume them used until 2026-01-01 12:5", await server.ReadAsync("/health/ready"), StringComparison.Ordinal);
        var metrics = await server.ReadAsync("/metrics");
        Assert.Matches("""throttle_presumed_refusals_total{.*rule="jobs"} 2\b""", metrics);
        Assert.Matches("""throttle_presumed_until_seconds{.*rule="jobs"} 1767272""", metrics);
    }

    private static async Task<DataServer> StartAsync()
    {
        var server = new DataServer();
        server.Folder.Write("rules.yaml", Rules);
        await server.StartAsync();
        await server.SendAsync(Take);
        return server;
    }

    /// <summary>Notes the id of the first rule at two moments of a start.</summary>
    private sealed class FirstRules : IIncomingGrainCallFilter
    {
        private readonly IServiceProvider _services;

        public FirstRules(IServiceProvider services)
        {
            _services = services;
            services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() => AtStart = ReadId());
        }

        public string? AtStart { get; private set; }

        public string? AtWaking { get; private set; }

        public Task Invoke(IIncomingGrainCallContext context)
        {
            if (context.Grain is WorkIndexGrain)
            {
                AtWaking ??= ReadId();
            }

            return context.Invoke();
        }

        private string ReadId() => _services.GetRequiredService<IRules>().Current.Rules[0].Id;
    }
}
