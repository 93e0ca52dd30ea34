using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Throttle.Grains.MemberTables;
using Throttle.Grains.Stores;
using Throttle.Persistence.Redis;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The server shares its membership table with Orleans' providers, which own silos and earlier servers use.</summary>
[Trait("Category", "Exhaustive")]
public sealed class MemberRowsTests
{
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, 123, DateTimeKind.Utc);

    [RedisFact]
    public async Task Redis_BesideOrleansProvider_HasTheSameRows()
    {
        await using var redis = await RedisServer.StartAsync();
        var text = redis.ConnectionString;
        await RunAsync(RedisAddress.Parse(text), silo => silo.UseRedisClustering(text));
    }

    [PostgresFact]
    public async Task Postgres_BesideOrleansProvider_HasTheSameRows()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await RunAsync(PostgresAddress.Parse(postgres.ConnectionString), silo => silo.UseAdoNetClustering(
            (AdoNetClusteringSiloOptions options) => (options.Invariant, options.ConnectionString) = ("Npgsql", $"{postgres.ConnectionString};Search Path=throttle")));
    }

    internal static MembershipEntry Row(int port, DateTime aliveAt, string name = "Silo_1") => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, port, 7),
        Status = SiloStatus.Active,
        SiloName = name,
        HostName = "höst",
        ProxyPort = 30_000,
        StartTime = aliveAt,
        IAmAliveTime = aliveAt,
    };

    private static async Task RunAsync(StoreAddress address, Action<ISiloBuilder> addClustering)
    {
        await using var store = await StoreTests.ConnectAsync(address);
        await store.Members.CreateAsync("c");
        using var host = new HostBuilder()
            .UseOrleans(silo => addClustering(silo.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = ("c", "throttle")))).Build();
        var orleans = host.Services.GetRequiredService<IMembershipTable>();
        await orleans.InitializeMembershipTableAsync(true, default);
        var (ours, theirs) = (Row(1, Noon), Row(2, Noon));

        ours.AddSuspector(theirs.SiloAddress, Noon);
        Assert.True(await store.Members.WriteAsync("c", 0, 1, [ours]));
        Assert.True(await orleans.InsertRowAsync(theirs, (await orleans.ReadAllAsync(default)).Version.Next(), default));
        theirs.AddSuspector(ours.SiloAddress, Noon);
        var table = await orleans.ReadAllAsync(default);
        Assert.True(await orleans.UpdateRowAsync(theirs, table.TryGet(theirs.SiloAddress)!.Item2, table.Version.Next(), default));
        await orleans.UpdateIAmAliveAsync(ours = ours.With(ours.Status, Noon.AddHours(1)), default);
        await store.Members.ConfirmAsync("c", theirs.SiloAddress, theirs.IAmAliveTime = Noon.AddHours(2));
        await store.Members.ConfirmAsync("c", Row(3, Noon).SiloAddress, Noon);

        Assert.Equal(Show(MemberRow.TableOf(3, [ours, theirs])), Show(await orleans.ReadAllAsync(default)));
        Assert.Equal(Show(MemberRow.TableOf(3, [ours, theirs])), Show((await store.Members.ReadAsync("c"))!));
        await store.Members.RemoveAsync("c", theirs.SiloAddress);
        Assert.Equal(Show(MemberRow.TableOf(3, [ours])), Show(await orleans.ReadAllAsync(default)));
        Assert.Equal(("c", null), (Assert.Single(await store.Members.ListClustersAsync()), await store.Members.ReadAsync("other")));
    }

    private static string[] Show(MembershipTableData table) =>
        [$"{table.Version.Version}", .. table.Members.Select(member => member.Item1.ToFullString()).Order(StringComparer.Ordinal)];
}
