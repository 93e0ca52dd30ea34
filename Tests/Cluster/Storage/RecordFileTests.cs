using Microsoft.Data.Sqlite;
using Throttle.Silo.Data;
using static Throttle.Tests.Cluster.Stores.RecordsContract;

namespace Throttle.Tests.Cluster.Storage;

[Trait("Category", "Exhaustive")]
public sealed class RecordFileTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string FilePath => _folder.PathOf("records.db");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Write_OpenedAgain_HasTheLastValue()
    {
        using (var first = RecordFile.Open(FilePath))
        {
            var version = await first.WriteAsync(Name("a"), null, [1]);
            Assert.NotNull(await first.WriteAsync(Name("a"), version, [2, 3]));
            Assert.NotNull(await first.WriteAsync(Name("empty"), null, []));
        }

        using var second = RecordFile.Open(FilePath);
        Assert.Equal("23", await TextAsync(second, "a"));
        Assert.Equal("", await TextAsync(second, "empty"));
        Assert.Null(await second.ReadAsync(Name("b")));
    }

    [Fact]
    public async Task Write_ManySmallTransactions_KeepsTheLogShort()
    {
        using var file = RecordFile.Open(FilePath);

        for (var i = 0; i < 600; i++)
        {
            await file.WriteAsync(Name($"{i}"), null, [1]);
        }

        Assert.InRange(new FileInfo($"{FilePath}-wal").Length / 4096, 1, 400);
    }

    [Fact]
    public async Task Snapshot_WhileTheFileChanges_SeesTheOldRecords()
    {
        using var file = RecordFile.Open(FilePath);
        var version = await file.WriteAsync(Name("a"), null, [1]);
        using var snapshot = RecordFile.Open(FilePath, isSnapshot: true);

        await file.WriteAsync(Name("a"), version, [2]);

        Assert.Equal(("1", "2", false, true), (await TextAsync(snapshot, "a"), await TextAsync(file, "a"), snapshot.IsNew, file.IsNew));
        await Assert.ThrowsAsync<IOException>(() => snapshot.WriteAsync(Name("b"), null, [1]));
    }

    [UnixFact]
    public async Task Scrub_AfterADeletion_LeavesNoTraceInTheFiles()
    {
        using var file = RecordFile.Open(FilePath);
        await file.DeleteAsync(Name("customer"), (await file.WriteAsync(Name("customer"), null, [1]))!);

        await file.ScrubAsync();

        Assert.All(Directory.GetFiles(_folder.Root), path => Assert.DoesNotContain("customer", File.ReadAllText(path), StringComparison.Ordinal));
    }

    [Fact]
    public void Open_WithoutItsTable_SaysThatTheFileIsDamaged()
    {
        RecordFile.Open(FilePath).Dispose();
        Run("DROP TABLE records");

        Assert.Throws<InvalidDataException>(() => RecordFile.Open(FilePath));
    }

    [Fact]
    public async Task Write_DiskFails_FailsAndGoesOnLater()
    {
        using var file = RecordFile.Open(FilePath);
        var version = await file.WriteAsync(Name("a"), null, [1]);
        Run("CREATE TRIGGER full BEFORE UPDATE ON records BEGIN SELECT RAISE(ABORT, 'disk full'); END");

        await Assert.ThrowsAsync<IOException>(() => file.WriteAsync(Name("a"), version, [2]));
        Assert.Equal("1", await TextAsync(file, "a"));

        Run("DROP TRIGGER full");
        Assert.NotNull(await file.WriteAsync(Name("a"), version, [3]));
        Assert.Equal("3", await TextAsync(file, "a"));
    }

    [Fact]
    public async Task Dispose_WithWaitingChanges_FinishesThemAndReleasesTheFile()
    {
        var file = RecordFile.Open(FilePath);
        await file.ReadAsync(Name("a"));
        var writing = Enumerable.Range(0, 2_500).Select(i => file.WriteAsync(Name($"{i}"), null, [1])).ToArray();

        file.Dispose();

        Assert.All(await Task.WhenAll(writing), Assert.NotNull);
        Assert.Equal([FilePath], Directory.GetFiles(_folder.Root));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => file.WriteAsync(Name("a"), null, [1]));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => file.ReadAsync(Name("a")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Read_TableIsAway_FailsAndGoesOnLater(bool hasReadBefore)
    {
        using var file = RecordFile.Open(FilePath);
        await file.WriteAsync(Name("a"), null, [1]);
        await (hasReadBefore ? file.ReadAsync(Name("a")) : Task.CompletedTask);
        Run("ALTER TABLE records RENAME TO away");

        var fault = await Assert.ThrowsAsync<IOException>(() => file.ReadAsync(Name("a")));
        Assert.Contains("no such table", fault.Message, StringComparison.Ordinal);

        Run("ALTER TABLE away RENAME TO records");
        Assert.Equal("1", await TextAsync(file, "a"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public async Task Open_PageOverwritten_SaysThatTheFileIsDamaged(int offset)
    {
        using (var file = RecordFile.Open(FilePath))
        {
            await Task.WhenAll(Enumerable.Range(0, 1_000).Select(i => file.WriteAsync(Name($"{i}"), null, new byte[100])));
        }

        using (var damaged = File.OpenWrite(FilePath))
        {
            damaged.Position = offset;
            damaged.Write(Enumerable.Repeat((byte)0xEE, 4096).ToArray());
        }

        Assert.Throws<InvalidDataException>(() => RecordFile.Open(FilePath));
    }

    [Fact]
    public async Task Open_OneBitChanged_RefusesWhatTheFullCheckOfSqliteRefuses()
    {
        using (var file = RecordFile.Open(FilePath))
        {
            await Task.WhenAll(Enumerable.Range(0, 400).Select(i => file.WriteAsync(Name($"{i * 7919 % 1000}"), null, [1])));
        }

        var (whole, random, hidden) = (await File.ReadAllBytesAsync(FilePath), new Random(1), 0);
        for (var i = 0; i < 400; i++)
        {
            // Some changes hit the ends of pages, where inner pages have their few keys.
            byte[] bytes = [.. whole];
            bytes[(random.Next(2, (bytes.Length / 4096) + 1) * 4096) - 1 - random.Next(i % 2 == 0 ? 4096 : 40)] ^= (byte)(1 << random.Next(8));
            await File.WriteAllBytesAsync(FilePath, bytes);
            if (!Passes("integrity_check"))
            {
                hidden += Passes("quick_check") ? 1 : 0;
                Assert.Throws<InvalidDataException>(() => RecordFile.Open(FilePath));
            }
        }

        Assert.InRange(hidden, 100, 400);

        bool Passes(string check) => Record.Exception(() => Assert.Equal("ok", Run($"PRAGMA {check}(1)"))) is null;
    }

    [Fact]
    public void Open_WrittenByANewerVersion_IsRefused()
    {
        RecordFile.Open(FilePath).Dispose();
        Run("PRAGMA user_version = 2");

        var fault = Assert.Throws<IOException>(() => RecordFile.Open(FilePath));
        Assert.Contains("newer version of Throttle", fault.Message, StringComparison.Ordinal);
    }

    private static async Task<string> TextAsync(RecordFile file, string key) => string.Concat((await file.ReadAsync(Name(key)))!.Value);

    private object? Run(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={FilePath};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }
}
