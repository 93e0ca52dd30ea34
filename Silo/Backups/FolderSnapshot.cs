using Throttle.Grains.Storage;
using Throttle.Silo.Data;

namespace Throttle.Silo.Backups;

/// <summary>Reads a database as of one instant, without filling the disk of a server that uses it.</summary>
/// <remarks>While a read is open, SQLite's log grows by some pages with each write. So a slow reader gets a quick copy.</remarks>
internal sealed class FolderSnapshot(DatabaseFiles files)
{
    // A temporary folder in memory counts against the limit of the server's container.
    private const long MostInMemory = 64 << 20;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The most bytes that a copy may take; null to ask the disk.</summary>
    public long? RoomForCopy { get; init; }

    /// <summary>The size of the log at which a read without a copy gives up.</summary>
    public long RoomForLog { get; init; } = files.LogBytes + ((FindDrive(files.Path)?.AvailableFreeSpace ?? long.MaxValue) / 2);

    /// <exception cref="InvalidDataException">The database is damaged.</exception>
    /// <exception cref="IOException">There is room for neither the copy nor the log, or a disk has failed.</exception>
    public async Task<T> ReadAsync<T>(Func<IRecords, Task<T>> read, CancellationToken cancellationToken)
    {
        CopyFolder.RemoveAbandoned(Path.GetTempPath());
        var isInUse = File.Exists(files.LogPath);
        var fits = new FileInfo(files.Path).Length + files.LogBytes <= (RoomForCopy ?? FindRoomForCopy());
        using var folder = isInUse && fits ? CopyFolder.TryCreate() : null;
        if (folder is null)
        {
            return await ReadInPlaceAsync(read).ConfigureAwait(false);
        }

        // The check cannot be cancelled, and the process may end before it does.
        using var removal = cancellationToken.Register(folder.Remove);
        using var records = OpenCopy(folder.Copy, cancellationToken);
        folder.Remove();
        return await read(records).ConfigureAwait(false);
    }

    /// <returns>Null for a missing path, and for a network share of Windows, which is no drive.</returns>
    private static DriveInfo? FindDrive(string path)
    {
        var fullPath = Path.GetFullPath(path);
        return Path.Exists(fullPath) && !fullPath.StartsWith(@"\\", StringComparison.Ordinal) ? new(fullPath) : null;
    }

    private static long FindRoomForCopy()
    {
        if (FindDrive(Path.GetTempPath()) is not { IsReady: true } drive)
        {
            return 0;
        }

        // The server may use the same disk.
        var room = drive.AvailableFreeSpace / 2;
        return drive.DriveType == DriveType.Ram ? Math.Min(room, MostInMemory) : room;
    }

    private RecordFile OpenCopy(DatabaseFiles copy, CancellationToken cancellationToken)
    {
        try
        {
            DatabaseCopy.Make(files, copy, cancellationToken);
            return RecordFile.OpenSnapshot(copy.Path);
        }
        catch (IOException)
        {
            // A cancellation takes the copy away.
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }

    private async Task<T> ReadInPlaceAsync<T>(Func<IRecords, Task<T>> read)
    {
        // The check of the file is a long read, too.
        var opening = Task.Run(() => RecordFile.OpenSnapshot(files.Path));
        try
        {
            var records = await WatchLogAsync(opening).ConfigureAwait(false);

            // The reader may block on its output.
            return await WatchLogAsync(Task.Run(() => read(records))).ConfigureAwait(false);
        }
        finally
        {
            CloseAsync(opening).Ignore();
        }

        static async Task CloseAsync(Task<RecordFile> opening) => (await opening.ConfigureAwait(false)).Dispose();
    }

    private async Task<T> WatchLogAsync<T>(Task<T> reading)
    {
        while (files.LogBytes <= RoomForLog)
        {
            await Task.WhenAny(reading, Task.Delay(LookInterval, TimeProvider.System)).ConfigureAwait(false);
            if (reading.IsCompleted)
            {
                return await reading.ConfigureAwait(false);
            }
        }

        reading.Ignore();
        throw new IOException(
            $"The read of '{files.Path}' was stopped before the server's write-ahead log could fill its disk. "
            + "Set TMPDIR to a folder on a disk with twice the size of that file free, and try again.");
    }
}
