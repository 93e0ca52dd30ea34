using Npgsql;
using StackExchange.Redis;
using Throttle.Grains.Stores;
using Throttle.Persistence.Redis;
using Throttle.Server.Hosting;
using Throttle.Silo;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The server's stores, without a silo.</summary>
public sealed class StoreTests
{
    [Fact]
    public async Task Sqlite_KeepsTheContract()
    {
        using var folder = new TempFolder();
        await RecordsContract.RunAsync(async (service, test) =>
        {
            using var file = RecordFile.Open(folder.PathOf(service));
            await test(file);
        });
    }

    [RedisFact]
    public async Task Redis_KeepsTheContract()
    {
        await using var redis = await RedisServer.StartAsync();
        await RunContractAsync(RedisAddress.Parse($"{redis.ConnectionString},defaultDatabase=3"));
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task RedisCluster_KeepsTheContract()
    {
        await using var cluster = await RedisCluster.StartAsync();

        await RunContractAsync(RedisAddress.Parse(cluster.First.ConnectionString));

        Assert.DoesNotContain(":0\r", await cluster.First.TellAsync("DBSIZE") + await cluster.Second.TellAsync("DBSIZE"), StringComparison.Ordinal);
    }

    [RedisFact]
    [Trait("Category", "Exhaustive")]
    public async Task Sentinel_KeepsTheContractAndFollowsAFailover()
    {
        await using var primary = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0");
        await using var replica = await RedisServer.StartAsync("--replicaof", "127.0.0.1", $"{primary.Port}");
        await replica.WaitForAsync("INFO replication", "master_link_status:up");
        await using var sentinel = await RedisServer.StartAsync("--sentinel");
        await sentinel.TellAsync($"SENTINEL MONITOR main 127.0.0.1 {primary.Port} 1");
        var address = RedisAddress.Parse($"{sentinel.ConnectionString},serviceName=main");
        await RunContractAsync(address);
        await using var store = await ConnectAsync(address);
        var tag = await store.WriteAsync(RecordsContract.Name("1"), null, [1]);
        await replica.WaitForAsync("EXISTS throttle/state/throttle-leaky-bucket/rule/1/bucket", ":1");

        // The test does what Sentinel does, because Sentinel suspends failovers for 30 s whenever a busy machine delays it.
        await primary.StopAsync();
        await replica.TellAsync("REPLICAOF NO ONE");
        await sentinel.TellAsync($"SENTINEL REMOVE main\r\nSENTINEL MONITOR main 127.0.0.1 {replica.Port} 1");

        await Eventually.IsTrueAsync(
            async () => await Record.ExceptionAsync(() => store.WriteAsync(RecordsContract.Name("1"), tag, [2])) is null, "the new primary takes writes");
        Assert.Equal(2, Assert.Single((await store.ScanAsync(null, null, 10_000)).Records).Value[0]);
    }

    [RedisFact]
    public async Task Redis_FullOrLocked_SaysWhy()
    {
        await using var redis = await RedisServer.StartAsync("--maxmemory", "1");
        await using var store = await ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        var full = await Assert.ThrowsAsync<IOException>(() => store.WriteAsync(RecordsContract.Name("ann"), null, [1]));
        Assert.Contains("maxmemory", full.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("rule/ann", full.ToString(), StringComparison.Ordinal);

        await redis.TellAsync("CONFIG SET requirepass right");
        await Task.WhenAll(ExpectRefusalAsync(",password=wrong"), ExpectRefusalAsync(""));

        // The client waits out its whole time-out after a refusal. It may keep its default, because a start ends only for a refusal.
        async Task ExpectRefusalAsync(string password)
        {
            var member = new MemberOptions { Redis = $"127.0.0.1:{redis.Port},connectRetry=1{password}" };
            var start = Members.WaitForStoreAsync(member, _ => { }, CancellationToken.None);
            var refusal = await Assert.ThrowsAsync<ServerStartException>(() => start.WaitAsync(Patience.OfTest));
            Assert.Contains("authentication failed", refusal.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("--join-timeout", refusal.Message, StringComparison.Ordinal);
        }
    }

    [RedisFact]
    public async Task Redis_RecordThatOrleansCleared_IsNoneAndKeepsOrleansLayout()
    {
        const string Key = "throttle/state/throttle-leaky-bucket/rule/1/bucket";
        await using var redis = await RedisServer.StartAsync();
        await using var store = await ConnectAsync(RedisAddress.Parse(redis.ConnectionString));
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        await client.GetDatabase().HashSetAsync(Key, [new("etag", Guid.Empty.ToString("N")), new("data", "")]);

        Assert.Null(await store.ReadAsync(RecordsContract.Name("1")));
        var tag = await store.WriteAsync(RecordsContract.Name("1"), null, "x"u8.ToArray());

        Assert.Equal([new HashEntry("etag", tag), new("data", "x")], await client.GetDatabase().HashGetAllAsync(Key));
    }

    [RedisFact]
    public async Task Start_BeforeTheStore_WaitsForIt()
    {
        await using var redis = await RedisServer.StartAsync();
        await redis.StopAsync();
        var said = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        // The client waits out its whole time-out at a closed port. It may keep its default, because the start tries again.
        var waiting = Members.WaitForStoreAsync(new() { Redis = $"127.0.0.1:{redis.Port}" }, said.SetResult, CancellationToken.None);
        Assert.Contains("Waiting for it", await said.Task.WaitAsync(Patience.OfTest), StringComparison.Ordinal);

        await redis.StartAgainAsync();

        await using var store = await waiting;
        Assert.Equal(":1\r\n", await redis.TellAsync("EXISTS throttle/members/throttle"));
    }

    [PostgresFact]
    [Trait("Category", "Exhaustive")]
    public async Task Postgres_KeepsTheContractAndGuardsItsSchema()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await RunSqlAsync(postgres, "CREATE ROLE app LOGIN; CREATE TABLE public.orleansquery (other integer)");
        var address = PostgresAddress.Parse($"{postgres.ConnectionString};Username=app");
        await RefusesAsync("GRANT USAGE, CREATE ON SCHEMA throttle TO app", () => ConnectAsync(address));
        await RefusesAsync("does not exist", () => ConnectAsync(PostgresAddress.Parse($"{postgres.ConnectionString};Database=none")));

        await RunSqlAsync(postgres, "CREATE SCHEMA throttle AUTHORIZATION app");
        await Task.WhenAll(Enumerable.Range(0, 5).Select(async _ => await (await ConnectAsync(address)).DisposeAsync()));
        await RunContractAsync(address);

        await using var first = await ConnectAsync(address, "first");
        await using var second = await ConnectAsync(address, "second");
        await first.Members.CreateAsync("shared");
        await RefusesAsync("belongs to the service 'first'", () => second.Members.CreateAsync("shared"));
        await RunSqlAsync(postgres, "UPDATE throttle.schema_version SET version = 2");
        await RefusesAsync("newer version", () => ConnectAsync(address));
    }

    [PostgresFact]
    [Trait("Category", "Exhaustive")]
    public async Task Postgres_ReadOrWithAnApplicationsTables_GetsNoTables()
    {
        await using var postgres = await PostgresServer.StartAsync();
        var address = PostgresAddress.Parse(postgres.ConnectionString);

        await RefusesAsync("no tables of Throttle", () => new OfflineStore(null, address).ReadAsync(_ => Task.FromResult(0), default));
        await RunSqlAsync(postgres, "CREATE SCHEMA throttle; CREATE TABLE throttle.schema_version (version text)");
        await RefusesAsync("other tables", () => ConnectAsync(address));

        // This fails if the schema has another table.
        await RunSqlAsync(postgres, "DROP TABLE throttle.schema_version; DROP SCHEMA throttle");
    }

    internal static async Task RunSqlAsync(PostgresServer postgres, string sql)
    {
        await using var source = NpgsqlDataSource.Create($"{postgres.ConnectionString};GSS Encryption Mode=Disable");
        await using var command = source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }

    internal static Task<SharedStore> ConnectAsync(StoreAddress address, string service = "throttle") =>
        SharedStore.ConnectAsync(address, service, mayCreate: true, CancellationToken.None);

    private static async Task RefusesAsync(string reason, Func<Task> use) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<StoreRefusedException>(use)).Message, StringComparison.Ordinal);

    internal static Task RunContractAsync(StoreAddress address) => RecordsContract.RunAsync(async (service, test) =>
    {
        await using var store = await ConnectAsync(address, service);
        await test(store);
    });
}
