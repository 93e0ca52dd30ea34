using System.Net;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Stores;

namespace Throttle.Tests.Cluster.Stores;

/// <summary>The primary of a store changes, while the old one lives on.</summary>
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
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse($"redis://{given.ConnectionString}?serviceName=main&syncTimeout=60000"));
        await leader.WaitForAsync("CLIENT LIST", " sub=3 ");
        var written = new List<int>();

        // Sentinel refuses while it knows no replica, and gives up if a busy machine has delayed it.
        await Eventually.IsTrueAsync(
            async () =>
            {
                await WriteAsync(store, written);
                if ((await leader.TellAsync("SENTINEL GET-MASTER-ADDR-BY-NAME main")).Contains($"{replica.Port}", StringComparison.Ordinal))
                {
                    return true;
                }

                await leader.TellAsync("SENTINEL FAILOVER main");
                return false;
            },
            "the replica is promoted");
        var count = written.Count;
        await Eventually.IsTrueAsync(async () => await WriteAsync(store, written) && written.Count > count + 50, "the new primary takes writes");

        await using var promoted = await StoreTests.ConnectAsync(RedisAddress.Parse(replica.ConnectionString + StoreTests.Patient));
        await ExpectAllAsync(promoted, written);
    }

    [RedisFact]
    public async Task Redis_AddressMovesToANewPrimary_IsFollowed()
    {
        await using var primary = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0");
        await using var replica = await StartReplicaAsync(primary);
        await using var relay = new RecordingRelay(FreePorts.Take()) { Target = new(IPAddress.Loopback, primary.Port) };
        await using var store = await StoreTests.ConnectAsync(RedisAddress.Parse($"127.0.0.1:{relay.Port}{StoreTests.Patient}"));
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
        await sentinel.TellAsync($"SENTINEL MONITOR main 127.0.0.1 {primary.Port} 2");
        return sentinel;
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
