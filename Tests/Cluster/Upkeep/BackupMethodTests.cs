using Microsoft.Data.Sqlite;
using Throttle.Silo.Backups;

namespace Throttle.Tests.Cluster.Upkeep;

/// <summary>Each method of docs/storage.md, while the server writes. The original still runs when a server starts on the copy.</summary>
[Trait("Category", "Exhaustive")]
public sealed class BackupMethodTests
{
    [Fact]
    public async Task Sqlite_CopiedUnderLoad_HasEveryEarlierCredit()
    {
        await using DataServer original = new(), copy = new();

        await RunAsync(original, async () =>
        {
            await using var connection = new SqliteConnection($"Data Source={original.Folder.PathOf("throttle.db")};Pooling=false");
            await connection.OpenAsync();
            await using var command = new SqliteCommand($"VACUUM INTO '{copy.Folder.PathOf("throttle.db")}'", connection);
            await command.ExecuteNonQueryAsync();
            return copy;
        });
    }

    [PostgresFact]
    public async Task Postgres_DumpedUnderLoad_HasEveryEarlierCredit()
    {
        await using PostgresServer first = await PostgresServer.StartAsync(), second = await PostgresServer.StartAsync();
        await using DataServer original = On("Cluster:Postgres", first.ConnectionString), copy = On("Cluster:Postgres", second.ConnectionString);

        await RunAsync(original, async () =>
        {
            var dump = copy.Folder.PathOf("dump.sql");
            await RunProgramAsync(Path.Combine(PostgresServer.ProgramFolder!, "pg_dump"), $"postgres://postgres@127.0.0.1:{first.Port}", "--schema=throttle", $"--file={dump}");
            await Releases.Harness.PostgresRecords.LoadAsync(second, dump);
            return copy;
        });
    }

    [RedisFact]
    public async Task Redis_DumpedUnderLoad_HasEveryEarlierCredit()
    {
        using var folder = new TempFolder();
        await using RedisServer first = await RedisServer.StartAsync("--repl-diskless-sync-delay", "0"), second = await RedisServer.StartAsync("--dir", folder.Root);
        await using DataServer original = On("Cluster:Redis", first.ConnectionString), copy = On("Cluster:Redis", second.ConnectionString);
        await second.StopAsync();

        await RunAsync(original, async () =>
        {
            await RunProgramAsync("redis-cli", "-p", $"{first.Port}", "--rdb", folder.PathOf("dump.rdb"));
            await second.StartAgainAsync();
            return copy;
        });
    }

    private static DataServer On(string setting, string connection) => new() { SharedStore = (setting, connection), Settings = [("Cluster:AliveInterval", "1s")] };

    private static async Task RunProgramAsync(string program, params string[] arguments)
    {
        var run = await TestProcess.RunAsync(program, arguments);
        Assert.True(run.ExitCode == 0, run.Error);
    }

    /// <summary>Takes the store's own backup and an export.</summary>
    private static async Task RunAsync(DataServer original, Func<Task<DataServer>> backUp)
    {
        await using var imported = new DataServer();
        await original.StartAsync();
        await original.SendAllAsync(Enumerable.Range(0, 20).Select(Credit));

        var copying = Task.Run(async () =>
        {
            await BackupTests.ImportAsync(await BackupTests.ExportAsync(original.Offline), new OfflineStore(imported.Folder.Root));
            return await backUp();
        });
        for (var key = 20; !copying.IsCompleted && key < 100_000; key++)
        {
            await original.SendAsync(Credit(key));
        }

        foreach (var restored in new[] { await copying, imported })
        {
            await restored.StartAsync();
            Assert.Equal(Enumerable.Repeat(7L, 20), await Task.WhenAll(Enumerable.Range(0, 20).Select(key => restored.RemainingAsync($"prepaid/{key}"))));
            await restored.SendAsync(Credit(0));
            await restored.StopAsync();
        }

        Assert.Equal(7, await original.RemainingAsync("prepaid/0"));

        static string Credit(int key) => $"POST /v1/buckets/prepaid/{key}/credit {{'permits':7}}";
    }
}
