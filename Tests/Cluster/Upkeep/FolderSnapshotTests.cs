using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Backups;
using Throttle.Silo.Data;
using static Throttle.Tests.Cluster.Stores.RecordsContract;

namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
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
        for (var i = 0; i < 200 && Files.LogBytes > RecordFile.UsualLogBytes; i++)
        {
            await WriteAsync(megabytes: 2);
        }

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
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var reading = snapshot.ReadAsync(StallAsync, CancellationToken.None);
        await begun.Task;

        await WriteAsync(megabytes: 3);

        var fault = await Assert.ThrowsAsync<IOException>(() => reading);
        Assert.Contains("TMPDIR", fault.Message, StringComparison.Ordinal);
        Assert.True(await _server.ScrubAsync());

        Task<bool> StallAsync(IRecords records)
        {
            begun.SetResult();
            return new TaskCompletionSource<bool>().Task;
        }
    }

    [Fact]
    public async Task Read_OfAFileThatIsCopiedInSteps_SeesOneInstantAmongWrites()
    {
        await _server.PutAsync(Name("first"), BitConverter.GetBytes(0));
        await Task.WhenAll(Enumerable.Range(0, 10_000).Select(i => _server.PutAsync(Name($"{i}"), new byte[3_000])));
        await _server.PutAsync(Name("last"), BitConverter.GetBytes(0));

        var reading = Task.Run(() => new FolderSnapshot(Files).ReadAsync(ReadLeadAsync, CancellationToken.None));
        for (var i = 1; i < 1_000_000 && !reading.IsCompleted; i++)
        {
            await _server.PutAsync(Name("first"), BitConverter.GetBytes(i));
            await _server.PutAsync(Name("last"), BitConverter.GetBytes(i));
        }

        Assert.True(reading.IsCompleted);
        Assert.InRange(await reading, 0, 1);

        static async Task<int> ReadLeadAsync(IRecords records)
        {
            var first = await records.ReadAsync(Name("first"));
            var last = await records.ReadAsync(Name("last"));
            return BitConverter.ToInt32(first!.Value) - BitConverter.ToInt32(last!.Value);
        }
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
