using Throttle.Server.Hosting;
using Throttle.Silo.Data;

namespace Throttle.Tests.Cluster.Storage;

public sealed class DataFolderTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Open_InUse_IsRefusedUntilTheOtherHasEnded()
    {
        var path = _folder.PathOf("data");
        DateTimeOffset ending;
        using (var first = DataFolder.Open(path))
        {
            Assert.Null(first.LastEnd);
            var fault = Assert.Single(Assert.Throws<ServerStartException>(() => DataFolder.Open(path)).Faults);
            Assert.Equal($"The data folder '{path}' is in use by another server. Stop that server, or use another folder with --data.", fault);
            ending = TimeProvider.System.GetUtcNow();
        }

        using var second = DataFolder.Open(path);
        Assert.InRange(second.LastEnd!.Value, ending, TimeProvider.System.GetUtcNow());
        Assert.Null(second.Damage);
    }

    [Fact]
    public async Task Open_Damaged_KeepsTheFileAndStartsAnew()
    {
        using (var first = DataFolder.Open(_folder.Root))
        {
            await first.Records.WriteAsync(new("a", "b", "c"), null, [1]);
        }

        _folder.Write("throttle.db", "This is no database, but a text that is longer than the head of one. It goes on for more than a hundred bytes.");
        using var second = DataFolder.Open(_folder.Root, discardsDamage: true);

        Assert.Null(await second.Records.ReadAsync(new("a", "b", "c")));
        var kept = Assert.Single(Directory.GetFiles(_folder.Root, "throttle.db.damaged-*"));
        Assert.Contains($"has kept the file as '{kept}'", second.Damage, StringComparison.Ordinal);
        Assert.StartsWith("This is no database", await File.ReadAllTextAsync(kept), StringComparison.Ordinal);
    }

    [Fact]
    public void Open_PathIsAFile_NamesThePath()
    {
        var path = _folder.Write("data", "");

        var fault = Assert.Single(Assert.Throws<ServerStartException>(() => DataFolder.Open(path)).Faults);
        Assert.StartsWith($"The data folder '{path}' cannot be used: ", fault, StringComparison.Ordinal);
    }
}
