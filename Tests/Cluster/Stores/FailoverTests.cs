using System.Net;
using System.Net.Sockets;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The primary of a store changes, while the old one lives on.</summary>
[Trait("Category", "Exhaustive")]
public sealed class FailoverTests
{
    [RedisFact]
    public async Task Sentinel_PlannedFailover_LosesNoAcknowledgedWrite()
    {
        await using var primary = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0");
        await using var replica = await StartReplicaAsync(primary);
        await using var given = await StartSentinelAsync(primary);
        await using var leader = await StartSentinelAsync(primary);
        await given.WaitForAsync("SENTINEL SENTINELS main", $"{leader.Port}");
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse($"redis://127.0.0.1:{given.Port}?serviceName=main&{Patience.OfRedisUrl}"));
        await leader.WaitForAsync("CLIENT LIST", " sub=3 ");
        var written = new List<int>();

        await Eventually.IsTrueAsync(
            async () =>
            {
                await WriteAsync(store, written);
                await StartFailoverAsync(leader, primary);
                return (await leader.TellAsync("SENTINEL GET-MASTER-ADDR-BY-NAME main")).Contains($"{replica.Port}", StringComparison.Ordinal);
            },
            "the replica is promoted");
        var count = written.Count;
        await Eventually.IsTrueAsync(async () => await WriteAsync(store, written) && written.Count > count + 50, "the new primary takes writes");

        await using var promoted = await StoreTests.ConnectAsync(RedisAddress.Parse(replica.ConnectionString));
        await ExpectAllAsync(promoted, written);
    }

    [RedisFact]
    public async Task Sentinel_WriteThatReachesTheOldPrimaryAfterThePromotion_IsNotAcknowledged()
    {
        await using var primary = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0");
        await using var replica = await StartReplicaAsync(primary);
        await using var sentinel = await StartSentinelAsync(primary);

        // The new primary will refuse writes, so the store keeps its old connection, as a stalled process would.
        await replica.TellAsync("CONFIG SET min-replicas-to-write 9");
        await sentinel.WaitForAsync("SENTINEL REPLICAS main", $"{replica.Port}");
        await using var store = await ConnectAsync(sentinel);
        await store.WriteAsync(RecordsContract.Name("early"), null, [1]);
        await replica.WaitForAsync("DBSIZE", ":1");

        await primary.TellAsync("CLIENT PAUSE 600000 WRITE");
        var late = store.WriteAsync(RecordsContract.Name("late"), null, [1]);
        await Eventually.IsTrueAsync(
            async () =>
            {
                await StartFailoverAsync(sentinel, primary);
                return await IsPromotedAsync(replica);
            },
            "the replica is promoted");
        await primary.TellAsync("CLIENT UNPAUSE");

        var failure = await Assert.ThrowsAsync<IOException>(() => late);
        Assert.Contains("Sentinel is replacing the primary", failure.Message, StringComparison.Ordinal);
        Assert.Equal(":2\r\n", await primary.TellAsync("DBSIZE"));
        Assert.Equal(":1\r\n", await replica.TellAsync("DBSIZE"));
    }

    [RedisFact]
    public async Task Sentinel_AllSentinelsAreGone_WritesGoOn()
    {
        await using var primary = await RedisServer.StartAsync();
        await using var sentinel = await StartSentinelAsync(primary);
        await using var store = await ConnectAsync(sentinel);

        await sentinel.StopAsync();

        Assert.NotNull(await store.WriteAsync(RecordsContract.Name("1"), null, [1]));
    }

    [RedisFact]
    public async Task Redis_AddressMovesToANewPrimary_IsFollowed()
    {
        await using var primary = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0");
        await using var replica = await StartReplicaAsync(primary);
        await using var relay = new RecordingRelay(FreePorts.Take()) { Target = new(IPAddress.Loopback, primary.Port) };
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse($"127.0.0.1:{relay.Port},{Patience.OfRedis}"));
        var written = new List<int>();
        Assert.True(await WriteAsync(store, written));
        await replica.WaitForAsync("DBSIZE", ":1");

        await replica.TellAsync("REPLICAOF NO ONE");
        await primary.TellAsync($"REPLICAOF 127.0.0.1 {replica.Port}");
        Assert.False(await WriteAsync(store, written));
        relay.Target = new(IPAddress.Loopback, replica.Port);

        await Eventually.IsTrueAsync(() => WriteAsync(store, written), "the new primary takes writes");
        await ExpectAllAsync(store, written);
    }

    [PostgresFact]
    public async Task Postgres_AddressMovesToThePromotedStandby_IsFollowed()
    {
        await using var primary = await PostgresServer.StartAsync();
        await using var relay = new RecordingRelay(FreePorts.Take()) { Target = new(IPAddress.Loopback, primary.Port) };
        await using var store = await StoreTests.ConnectAsync(PostgresAddress.Parse($"{primary.ConnectionString};Port={relay.Port}"));
        var written = new List<int>();
        Assert.True(await WriteAsync(store, written));
        await using var standby = await primary.StartStandbyAsync();

        // A managed database keeps the old primary's connections, and lets them only read.
        await StoreTests.RunSqlAsync(primary, "ALTER SYSTEM SET default_transaction_read_only = on");
        await StoreTests.RunSqlAsync(primary, "SELECT pg_reload_conf()");
        await Eventually.IsTrueAsync(
            async () => await Record.ExceptionAsync(() => store.DeleteAsync(RecordsContract.Name("none"), "1")) is not null, "the old primary is read-only");
        await StoreTests.RunSqlAsync(standby, "SELECT pg_promote()");
        relay.Target = new(IPAddress.Loopback, standby.Port);

        await Eventually.IsTrueAsync(() => WriteAsync(store, written), "the new primary takes writes");
        await ExpectAllAsync(store, written);
    }

    [Theory]
    [InlineData("a0", "a")]
    [InlineData("a0 a0!", null)]
    [InlineData("a0 b1", "b")]
    [InlineData("a0! b1", "b")]
    [InlineData("a0 b1!", null)]
    public void Sentinels_ThatDisagree_AreJudgedByTheirEpochs(string reports, string? expected)
    {
        var primary = SentinelReport.PrimaryOf([.. reports.Split(' ').Select(text => new SentinelReport(new DnsEndPoint(text[..1], 1), text[1] - '0', text.Length > 2))]);

        Assert.Equal(expected, (primary as DnsEndPoint)?.Host);
    }

    private static async Task<RedisServer> StartReplicaAsync(RedisServer primary)
    {
        var replica = await RedisServer.StartAsync("--replicaof", "127.0.0.1", $"{primary.Port}");
        await replica.WaitForAsync("INFO replication", "master_link_status:up");

        // Redis holds the stream of a new replica back until that one has reported.
        await primary.TellAsync("SET ready 1\r\nDEL ready");
        await Eventually.IsTrueAsync(async () => !(await primary.TellAsync("INFO replication")).Contains(",offset=0,", StringComparison.Ordinal), "the replica reports");
        return replica;
    }

    private static async Task<RedisServer> StartSentinelAsync(RedisServer primary)
    {
        var sentinel = await RedisServer.StartAsync("--sentinel");

        // After a delay of 2 s, Sentinel would suspend failovers for 30 s. Redis before version 7 refuses this command.
        await sentinel.TellAsync($"SENTINEL DEBUG TILT-TRIGGER {(int)Patience.OfTest.TotalMilliseconds}");
        await sentinel.TellAsync($"SENTINEL MONITOR main 127.0.0.1 {primary.Port} 2");
        return sentinel;
    }

    private static Task<SharedStore> ConnectAsync(RedisServer sentinel) =>
        StoreTests.ConnectAsync(RedisAddress.Parse($"{sentinel.ConnectionString},serviceName=main"));

    /// <summary>Asks for a failover, unless one runs or has ended.</summary>
    /// <remarks>Sentinel refuses while it knows no replica, and gives up if a busy machine has delayed it.</remarks>
    private static async Task StartFailoverAsync(RedisServer sentinel, RedisServer primary)
    {
        var lines = (await sentinel.TellAsync("SENTINEL MASTER main")).Split("\r\n");
        if (lines[Array.IndexOf(lines, "port") + 2] == $"{primary.Port}" && !lines.Contains("failover-state"))
        {
            await sentinel.TellAsync("SENTINEL FAILOVER main");
        }
    }

    private static async Task<bool> IsPromotedAsync(RedisServer replica)
    {
        try
        {
            return (await replica.TellAsync("ROLE")).Contains("master", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // Sentinel sends CLIENT KILL with the promotion, which resets a connection that is open at that moment.
            return false;
        }
    }

    /// <summary>Writes a new record, and notes it if the store acknowledges.</summary>
    private static async Task<bool> WriteAsync(SharedStore store, List<int> written)
    {
        var key = written.Count;
        if (await Record.ExceptionAsync(() => store.PutAsync(RecordsContract.Name($"{key}"), [1])) is { } failure)
        {
            Assert.IsAssignableFrom<IOException>(failure);
            return false;
        }

        written.Add(key);
        return true;
    }

    private static async Task ExpectAllAsync(SharedStore store, List<int> written)
    {
        var found = await Task.WhenAll(written.Select(key => store.ReadAsync(RecordsContract.Name($"{key}"))));
        Assert.DoesNotContain(written, key => found[key] is null);
    }
}
