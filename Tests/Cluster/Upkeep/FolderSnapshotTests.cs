using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;
using static Throttle.Tests.Cluster.Stores.RecordsContract;

namespace Throttle.Tests.Cluster.Upkeep;

public sealed class FolderSnapshotTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly RecordFile _server;

    public FolderSnapshotTests() => _server = RecordFile.Open(Files.Path);

    private DatabaseFiles Files => DatabaseFiles.In(_folder.Root);

    public void Dispose()
    {
        _server.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SlowRead_SeesOneInstant_AndTheLogGrowsOnlyWithoutACopyAndUntilItsEnd(bool hasRoom)
    {
        await _server.PutAsync(Name("a"), [7]);
        var snapshot = hasRoom ? new FolderSnapshot(Files) : new(Files) { RoomForCopy = 0 };

        var seen = await snapshot.ReadAsync(ReadLateAsync, CancellationToken.None);
        await WriteAsync(megabytes: 2);

        Assert.Equal([7], seen!.Value);
        Assert.InRange(Files.LogBytes, 1, RecordFile.UsualLogBytes);

        async Task<RawRecord?> ReadLateAsync(IRecords records)
        {
            await WriteAsync(megabytes: 60);
            Assert.Equal(hasRoom, Files.LogBytes <= RecordFile.UsualLogBytes);
            return await records.ReadAsync(Name("a"));
        }
    }

    [Fact]
    public async Task StalledRead_WithoutRoomForACopy_EndsBeforeTheLogFillsTheDisk()
    {
        var snapshot = new FolderSnapshot(Files) { RoomForCopy = 0, RoomForLog = 2 << 20 };
        var reading = snapshot.ReadAsync(_ => new TaskCompletionSource<bool>().Task, CancellationToken.None);

        await WriteAsync(megabytes: 3);

        var fault = await Assert.ThrowsAsync<IOException>(() => reading);
        Assert.Contains("TMPDIR", fault.Message, StringComparison.Ordinal);
        Assert.True(await _server.ScrubAsync());
    }

    private async Task WriteAsync(int megabytes)
    {
        for (var i = 0; i < megabytes; i++)
        {
            var value = new byte[1 << 20];
            Array.Fill(value, (byte)i);
            await _server.PutAsync(Name("a"), value);
        }
    }
}
