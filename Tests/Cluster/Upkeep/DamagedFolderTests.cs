using Microsoft.Data.Sqlite;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Server.Hosting;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;

namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class DamagedFolderTests : IDisposable
{
    private const int Page = 4096;
    private const int Count = 400;

    private readonly TempFolder _folder = new();

    private DatabaseFiles Files => DatabaseFiles.In(_folder.Root);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("empty", "only 0 bytes")]
    [InlineData("deleted", "is missing")]
    [InlineData("DELETE FROM records", "all records are gone")]
    [InlineData("DROP TABLE records", "no table")]
    [InlineData("6000 bytes", "malformed")]
    [InlineData("free count", "Freelist")]
    public async Task Open_Damaged_StopsEachTimeUnlessToldToDiscard(string damage, string cause)
    {
        await FillAsync();
        Damage(damage);

        for (var i = 0; i < 2; i++)
        {
            Assert.Matches($"{cause}.*throttle import.*throttle salvage.*--discard-damaged-data", Assert.Throws<ServerStartException>(() => DataFolder.Open(_folder.Root)).Message);
        }

        using var folder = DataFolder.Open(_folder.Root, discardsDamage: true);
        Assert.NotNull(folder.Warning);
        Assert.False(await folder.Records.HasAnyAsync(null, default));
    }

    [Theory]
    [InlineData("free count", Count)]
    [InlineData("head", Count)]
    [InlineData("root", Count)]
    [InlineData("index key", Count)]
    [InlineData("half", 1)]
    public async Task Salvage_KeepsTheReadableRecords_AndBringsNoDeletedOneBack(string damage, int least)
    {
        await FillAsync();
        Damage(damage);
        var bytes = await File.ReadAllBytesAsync(Files.Path);
        Assert.Throws<ServerStartException>(() => DataFolder.Open(_folder.Root));

        var report = await SalvageAsync();

        Assert.InRange(await CheckAsync(), least, Count);
        Assert.True(report.HasGaps || report.Readable == Count);
        Assert.Equal(bytes, await File.ReadAllBytesAsync(report.Aside!));
    }

    [Fact]
    public async Task Salvage_RandomBytesChanged_NeverGivesAWrongValue()
    {
        await FillAsync();
        var (whole, random) = (await File.ReadAllBytesAsync(Files.Path), new Random(1));
        for (var round = 0; round < 20; round++)
        {
            var bytes = whole.ToArray();
            for (var i = 0; i < 30; i++)
            {
                bytes[(random.Next(1, bytes.Length / Page) * Page) + random.Next(i % 2 == 0 ? 24 : Page)] = (byte)random.Next(256);
            }

            await File.WriteAllBytesAsync(Files.Path, bytes);
            await SalvageAsync();
            Assert.InRange(await CheckAsync(most: 2 * Count), 1, 2 * Count);
        }
    }

    [Fact]
    public async Task Log_OfACrash_IsUsedOnlyWithItsOwnDatabase()
    {
        using var copies = new TempFolder();
        using (var folder = DataFolder.Open(_folder.Root))
        {
            await PutAsync(folder, 1);
            Run($"VACUUM INTO '{copies.PathOf("backup")}'");
            await PutAsync(folder, 2);
            File.Copy(Files.Path, copies.PathOf("own"));
            File.Copy(Files.LogPath, copies.PathOf("log"));
        }

        Crash("backup");
        Assert.Contains("was replaced", Assert.Throws<ServerStartException>(() => DataFolder.Open(_folder.Root)).Message, StringComparison.Ordinal);
        Crash("own");
        Assert.Equal(2, await CheckAsync());
        Crash("own");
        Damage("empty");
        Assert.Throws<ServerStartException>(() => DataFolder.Open(_folder.Root));
        await SalvageAsync();
        Assert.Equal(2, await CheckAsync());

        void Crash(string database)
        {
            File.Copy(copies.PathOf(database), Files.Path, overwrite: true);
            File.Copy(copies.PathOf("log"), Files.LogPath, overwrite: true);
        }
    }

    private static RecordName NameOf(int number) => new("test", "test", $"key{number:000}");

    // The sizes lie on both sides of the points at which a row needs one overflow page, and two.
    private static byte[] ValueOf(int number) =>
        RecordChecksum.Seal(NameOf(number), [.. Enumerable.Range(number, number switch { > 100 and < 140 => 3910 + number, > 200 and < 240 => 7900 + number, _ => 100 }).Select(i => (byte)(i % 200))]);

    private static Task PutAsync(DataFolder folder, int number) => folder.Records.PutAsync(NameOf(number), ValueOf(number));

    private Task<SalvageReport> SalvageAsync() => new Salvage(OfflineStore.Codec, _ => { }).RebuildAsync(_folder.Root, default);

    private async Task FillAsync()
    {
        using var folder = DataFolder.Open(_folder.Root);
        await Task.WhenAll(Enumerable.Range(0, 2 * Count).Select(number => PutAsync(folder, number)));
        folder.ReportRules();

        // Version 0.1.0 leaves deleted rows in free pages.
        Run($"PRAGMA secure_delete = OFF; DELETE FROM records WHERE key >= '{NameOf(Count)}'");
    }

    /// <summary>Checks the value of each record, and returns their number.</summary>
    private async Task<int> CheckAsync(int most = Count)
    {
        using var folder = DataFolder.Open(_folder.Root);
        var (numbers, found) = (Enumerable.Range(0, most).ToDictionary(NameOf), (await folder.Records.ScanAsync(null, null, 9_999)).Records);
        Assert.All(found, raw => Assert.True(ValueOf(numbers[raw.Name]).AsSpan().SequenceEqual(raw.Value)));
        return found.Count;
    }

    private void Run(string sql) => Files.Use(SqliteOpenMode.ReadWrite, connection =>
    {
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteNonQuery();
    });

    private void Damage(string kind)
    {
        var bytes = File.ReadAllBytes(Files.Path);
        var (start, length) = kind switch
        {
            "free count" => (39, 1),
            "head" => (0, Page),
            "root" => (Page, Page),
            "index key" => ((2 * Page) + bytes.AsSpan(2 * Page, Page).LastIndexOf("key"u8), 1),
            _ => (0, 0),
        };
        Array.Clear(bytes, start, length);
        File.WriteAllBytes(Files.Path, bytes[..(kind switch { "empty" => 0, "6000 bytes" => 6000, "half" => bytes.Length / 2, _ => bytes.Length })]);
        if (kind == "deleted")
        {
            File.Delete(Files.Path);
        }
        else if (char.IsUpper(kind[0]))
        {
            Run(kind);
        }
    }
}
