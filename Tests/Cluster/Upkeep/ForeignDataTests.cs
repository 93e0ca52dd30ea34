using System.Text;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using StackExchange.Redis;
using Throttle.Grains.Storage;
using Throttle.Server.Hosting;
using Throttle.Silo.Backups;
using Throttle.Tests.Cluster.Stores;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>Everything that deletes or overwrites runs beside the data of others, which must stay the same byte for byte.</summary>
[Trait("Category", "Exhaustive")]
public sealed class ForeignDataTests
{
    private static readonly RecordName[] Names =
    [
        new("ids", "cart", "prepaid/ann"), new("state", "cart", "ann"), new("bucket", "throttle", "daily/ann"), new("ids-1", "throttle-cart", "prepaid/ann"),
        new("bucket", "throttle-token-bucket2", "prepaid/ann"), new("cart", "throttle-token-bucket", "prepaid/ann"), new("rules", "shop", "rules"),
    ];

    // Orleans' JSON, an object in its binary format, and neither.
    private static readonly byte[][] Values = ["{\"$id\":\"1\"}"u8.ToArray(), [0x20, 0xE0], [1, 2, 3]];
    private static readonly string[] OtherServices = ["throttle2", "throttl", "throttle.b"];

    [RedisFact]
    public async Task Redis_SharedWithAnApplication_KeepsItsData()
    {
        await using var redis = await RedisServer.StartAsync("--appendonly", "yes");
        await using var client = await ConnectionMultiplexer.ConnectAsync(redis.ConnectionString);
        var database = client.GetDatabase();
        string[] hashes = [.. Planted().Select(one => $"{one.Service}/state/{one.Name.Type}/{one.Name.Key}/{one.Name.State}"), "throttle/members/x/y", "throttle2/members/throttle"];
        string[] texts = ["throttle/state/throttle-token-bucket/daily/text/bucket", "throttle/state/a/b/c", "throttle/members/text", "throttle"];
        await Task.WhenAll(hashes.Zip(Planted().Select(one => one.Value).Concat(Values), (key, value) => database.HashSetAsync(key, [new("etag", "1"), new("data", value)])));
        await Task.WhenAll(texts.Select(key => database.StringSetAsync(key, "text")));
        await using var server = new DataServer { SharedStore = ("Cluster:Redis", redis.ConnectionString) };

        await RunAsync(
            server,
            async () => [.. (await Task.WhenAll(hashes.Concat(texts).Select(key => database.KeyDumpAsync(key)))).Select(dump => Convert.ToHexString(dump ?? []))],
            () => database.KeyDeleteAsync("throttle/members/throttle"));
    }

    [PostgresFact]
    public async Task Postgres_SharedWithAnApplication_KeepsItsData()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using var server = new DataServer { SharedStore = ("Cluster:Postgres", postgres.ConnectionString) };
        await server.Offline.ChangeAsync(_ => Task.FromResult(0), mayCreate: true, default);
        string[] tables = ["public.orleansquery", "public.orleansmembershiptable", "public.orleansstorage", "public.records", "public.members", "throttle.own"];
        await StoreTests.RunSqlAsync(postgres, string.Concat(
        [
            .. tables.Select(table => $"CREATE TABLE {table} AS SELECT 'throttle' AS deploymentid;"),
            .. Planted().Select(one => $"INSERT INTO throttle.records VALUES ('{one.Service}/{one.Name}', NULL, 0, '\\x{Convert.ToHexString(one.Value)}');"),
            "INSERT INTO throttle.clusters VALUES ('other', 'throttle2', 1); INSERT INTO throttle.members VALUES ('other', '127.0.0.1', 1, 1, '', '', 3, 0, now(), now())",
        ]));
        string[] sources = [.. tables, "throttle.records WHERE tag = 0", "throttle.clusters WHERE cluster = 'other'", "throttle.members WHERE cluster = 'other'"];
        await using var source = NpgsqlDataSource.Create($"{postgres.ConnectionString};GSS Encryption Mode=Disable");
        await using var read = source.CreateCommand(
            $"SELECT ARRAY({string.Join(" UNION ALL ", sources.Select(from => $"SELECT t::text FROM (SELECT * FROM {from}) t"))} ORDER BY 1)");

        await RunAsync(
            server,
            async () => (string[])(await read.ExecuteScalarAsync())!,
            () => StoreTests.RunSqlAsync(postgres, "DELETE FROM throttle.clusters WHERE cluster = 'throttle'"));
    }

    [Fact]
    public async Task Folder_SharedWithAnApplication_KeepsItsData()
    {
        await using var server = new DataServer();
        await server.Offline.ChangeAsync(_ => Task.FromResult(0), mayCreate: true, default);
        var notes = server.Folder.Write("throttle.db.notes", "text");
        Ask(string.Concat(
        [
            "CREATE TABLE own AS SELECT 'text' AS note;",
            .. Planted().Where(one => one.Service == "throttle").Select(one => $"INSERT INTO records VALUES ('{one.Name}', 0, x'{Convert.ToHexString(one.Value)}');"),
        ]));

        await RunAsync(
            server,
            () => Task.FromResult<string[]>(
                [File.ReadAllText(notes), Ask("SELECT note FROM own")!, Ask("SELECT group_concat(key || hex(value)) FROM records WHERE version = 0")!]),
            loseMembers: null);

        string? Ask(string sql)
        {
            using var connection = new SqliteConnection($"Data Source={server.Folder.PathOf("throttle.db")};Pooling=false");
            connection.Open();
            using var command = new SqliteCommand(sql, connection);
            return (string?)command.ExecuteScalar();
        }
    }

    private static IEnumerable<(string Service, RecordName Name, byte[] Value)> Planted() =>
        Names.Select((name, i) => ("throttle", name, Values[i % Values.Length]))
            .Concat(OtherServices.Select(service => (service, DataServer.Bucket("prepaid/ann"), RecordChecksum.Seal(DataServer.Bucket("prepaid/ann"), [0]))));

    private static async Task RunAsync(DataServer server, Func<Task<string[]>> readForeign, Func<Task>? loseMembers)
    {
        var before = await readForeign();
        Assert.DoesNotContain("", before);
        await server.StartAsync();
        await server.SendAllAsync(
            "POST /v1/buckets/prepaid/ann/credit {'permits':5}", "POST /v1/acquire {'attributes':{'daily':'bob'}}", "POST /v1/erase {'value':'ann'}", "POST /v1/rules/prepaid/purge");
        await (loseMembers?.Invoke() ?? Task.CompletedTask);
        await server.Server.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);

        // A database without a snapshot counts as a crash, of which the health warns for some minutes.
        await server.StartAsync(downtime: TimeSpan.FromMinutes(10));
        Assert.Empty(await server.SweepAsync(TimeSpan.FromDays(9_999)));
        await server.SendAsync("POST /v1/buckets/prepaid/kept/credit {'permits':7}");
        Assert.Null(server.Server.Services.GetRequiredService<INodeState>().Warning);
        await server.StopAsync();

        var (store, salvage) = (server.Offline, new Salvage(OfflineStore.Codec, name => Assert.Fail($"{name} is not Throttle's.")));
        await (store.Folder is { } folder
            ? salvage.RebuildAsync(folder, default)
            : store.ChangeAsync(records => salvage.RepairAsync(records, isDryRun: false, default), mayCreate: false, default));
        await BackupTests.ImportAsync(WithAForeignRecord(await BackupTests.ExportAsync(store)), store, replaces: true);

        Assert.Equal(before, await readForeign());
        await server.StartAsync();
        Assert.Equal(7, await server.RemainingAsync("prepaid/kept"));
    }

    /// <summary>Returns the export as 0.2.0 wrote it from a shared Redis.</summary>
    private static MemoryStream WithAForeignRecord(MemoryStream export)
    {
        var lines = Encoding.UTF8.GetString(export.ToArray()).Split('\n')[..^2];
        var foreign = $$"""{"state":"state","grain":"cart","key":"ann","value":"{{Convert.ToBase64String(RecordChecksum.Seal(Names[1], [0x20, 0xE0]))}}"}""";
        return new(Encoding.UTF8.GetBytes(string.Join('\n', [.. lines, foreign, $$"""{"records":{{lines.Length}}}"""])));
    }
}
