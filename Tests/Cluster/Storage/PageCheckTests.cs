using Microsoft.Data.Sqlite;
using Throttle.Silo.Data;
using static Throttle.Tests.Cluster.Stores.RecordsContract;

namespace Throttle.Tests.Cluster.Storage;

[Trait("Category", "Exhaustive")]
public sealed class PageCheckTests : IDisposable
{
    private const int Page = 4096;

    private readonly TempFolder _folder = new();

    private DatabaseFiles Files => DatabaseFiles.In(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("SELECT 1")]
    [InlineData("VACUUM")]
    [InlineData("DELETE FROM records WHERE rowid > 1")]
    [InlineData("UPDATE records SET version = 1 << (rowid % 63)")]
    [InlineData("PRAGMA journal_mode = DELETE; PRAGMA page_size = 512; VACUUM")]
    public async Task IntactFile_Passes_WithItsHighestVersion(string change)
    {
        await FillAsync(3_000);
        Run(change);

        Assert.Equal(Run("SELECT max(version) FROM records"), PageCheck.Run(Files));
    }

    [Fact]
    public async Task AfterACrash_PassesWithTheChangesOfTheLog_UnlessSqliteWouldIgnoreThem()
    {
        await FillAsync(300);
        var crashed = new DatabaseFiles(_folder.PathOf("crashed.db"));
        using var file = RecordFile.Open(Files.Path);
        var version = await file.WriteAsync(Name("late"), null, new byte[900_000]);
        File.Copy(Files.Path, crashed.Path);
        File.Copy(Files.LogPath, crashed.LogPath);

        Assert.Equal(version, $"{PageCheck.Run(crashed)}");

        // The number of the checkpoint in the log's head, and the salt of the first frame.
        var log = await File.ReadAllBytesAsync(crashed.LogPath);
        foreach (var offset in (int[])[12, 40])
        {
            log[offset] ^= 1;
            await File.WriteAllBytesAsync(crashed.LogPath, log);
            Assert.Null(PageCheck.Run(crashed));
            log[offset] ^= 1;
        }
    }

    [Theory]
    [InlineData("a bit")]
    [InlineData("a bit in a head")]
    [InlineData("a bit at an end")]
    [InlineData("a misplaced page")]
    [InlineData("a lost write")]
    public async Task DamagedFile_PassesOnlyIfTheFullCheckOfSqliteDoes(string damage)
    {
        await FillAsync(300);
        var older = await File.ReadAllBytesAsync(Files.Path);
        Run("INSERT INTO records SELECT key || '+', version, x'01' FROM records WHERE rowid % 7 = 0");
        var whole = await File.ReadAllBytesAsync(Files.Path);
        var random = new Random(1);
        var refused = 0;
        for (var round = 0; round < 1_000; round++)
        {
            await File.WriteAllBytesAsync(Files.Path, Damage(whole, older, damage, random));
            if (PageCheck.Run(Files) is null)
            {
                refused++;
            }
            else
            {
                Assert.Equal("ok", Run("PRAGMA integrity_check(1)"));
            }
        }

        Assert.InRange(refused, 50, 1_000);
    }

    [Theory]
    [InlineData("SELECT 1")]
    [InlineData("CREATE TABLE notes (text); ANALYZE")]
    public async Task LargeFile_Opens_AndContinuesItsVersions(string change)
    {
        await FillLargeAsync();
        Run(change);
        var last = (long)Run("SELECT max(version) FROM records")!;

        using var file = RecordFile.Open(Files.Path);

        Assert.Equal($"{last + 1}", await file.WriteAsync(Name("next"), null, [1]));
    }

    [Fact]
    public async Task LargeFile_WhoseIndexHidesARecord_DoesNotOpen()
    {
        await FillLargeAsync();
        var bytes = await File.ReadAllBytesAsync(Files.Path);
        var index = bytes.AsSpan(2 * Page, Page);
        index[index.IndexOf("balance"u8)]++;
        await File.WriteAllBytesAsync(Files.Path, bytes);

        Assert.Equal("ok", Run("PRAGMA quick_check"));
        Assert.Throws<InvalidDataException>(() => RecordFile.Open(Files.Path));
    }

    private static byte[] Damage(byte[] whole, byte[] older, string damage, Random random)
    {
        byte[] bytes = [.. whole];
        var start = random.Next(1, older.Length / Page) * Page;
        var bit = (byte)(1 << random.Next(8));
        switch (damage)
        {
            case "a bit":
                bytes[start + random.Next(Page)] ^= bit;
                break;
            case "a bit in a head":
                bytes[start + random.Next(20)] ^= bit;
                break;
            case "a bit at an end":
                bytes[start + Page - 1 - random.Next(60)] ^= bit;
                break;
            case "a misplaced page":
                Array.Copy(whole, random.Next(whole.Length / Page) * Page, bytes, start, Page);
                break;
            default:
                Array.Copy(older, start, bytes, start, Page);
                break;
        }

        return bytes;
    }

    /// <summary>Leaves long keys, long values, free blocks and free pages.</summary>
    private async Task FillAsync(int count)
    {
        using (var file = RecordFile.Open(Files.Path))
        {
            await Task.WhenAll(Enumerable.Range(0, count).Select(i => file.WriteAsync(Name(KeyOf(i)), null, ValueOf(i))));
        }

        Run("DELETE FROM records WHERE rowid % 3 = 0");

        static string KeyOf(int i) => $"{i * 7919 % 10_000}".PadRight(i % 41 == 1 ? 950 + i : i % 90, 'k');
        static byte[] ValueOf(int i) => new byte[i % 50 == 1 ? 3_900 + (20 * i) : i % 40];
    }

    private async Task FillLargeAsync()
    {
        using var file = RecordFile.Open(Files.Path);
        await file.WriteAsync(Name("balance"), null, [1]);
        await file.WriteAsync(Name("large"), null, new byte[RecordFile.LargeFileBytes]);
    }

    private object? Run(string sql) => Files.Use(SqliteOpenMode.ReadWrite, connection =>
    {
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteScalar();
    });
}
