using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Grains.Upkeep;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Data;

/// <summary>The folder in which a server that runs alone keeps its data. Only one process can use it at a time.</summary>
internal sealed class DataFolder : IHealthWarning, IDisposable
{
    private static readonly TimeSpan SignInterval = TimeSpan.FromSeconds(1);

    // Before a loss of power, Linux can keep the time of a file in memory for half a minute.
    private static readonly TimeSpan MostBetweenSigns = TimeSpan.FromMinutes(1);

    private readonly FolderLock _lock;
    private readonly ITimer _signs;

    private DataFolder(string path, FolderLock held, bool discardsDamage)
    {
        var (files, latest, now) = (DatabaseFiles.In(path), held.LastSign + MostBetweenSigns, TimeProvider.System.GetUtcNow());
        (Path, _lock, LastEnd) = (path, held, !files.Exists ? null : latest < now ? latest : now);
        Records = OpenRecords(files, discardsDamage);
        if (held.Write(stamp: 0, held.HadRules))
        {
            held.Write(files.Stamp(), held.HadRules);
        }

        _signs = TimeProvider.System.CreateTimer(_ => held.GiveSign(TimeProvider.System.GetUtcNow()), null, TimeSpan.Zero, SignInterval);
    }

    /// <summary>The full path.</summary>
    public string Path { get; }

    /// <summary>The records of the grains.</summary>
    public RecordFile Records { get; }

    /// <summary>The latest instant at which the server that last used the folder can have ended; null if there was none.</summary>
    public DateTimeOffset? LastEnd { get; private set; }

    /// <summary>A sentence about the damaged data that was found and set aside; null if there was none.</summary>
    public string? Damage { get; private set; }

    // Anybody may read the health, so it names no path.
    public string? Warning => Damage is null ? null : "The server has started without its data, which was damaged.";

    /// <summary>Opens the folder, or creates it.</summary>
    /// <param name="path">The folder.</param>
    /// <param name="discardsDamage">Whether to set a damaged database aside, and to continue with an empty one.</param>
    /// <exception cref="ServerStartException">Another process uses the folder, it cannot be read and written, or its database is damaged.</exception>
    public static DataFolder Open(string path, bool discardsDamage = false)
    {
        FolderLock? held = null;
        try
        {
            path = System.IO.Path.GetFullPath(path);
            Create(path);
            held = Lock(path);
            var folder = new DataFolder(path, held, discardsDamage);
            held = null;
            return folder;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            var reason = e is IOException && IsFull(path) ? "its disk is full" : Errors.FirstLine(e).TrimEnd('.');
            throw new ServerStartException([$"The data folder '{path}' cannot be used: {reason}. Correct this, or use another folder with --data."], e);
        }
        finally
        {
            held?.Dispose();
        }
    }

    /// <summary>Keeps other processes out of a folder.</summary>
    /// <exception cref="ServerStartException">Another process uses the folder.</exception>
    public static FolderLock Lock(string path)
    {
        try
        {
            return new(path);
        }
        catch (IOException e) when (FolderLock.IsHeldByAnother(e))
        {
            throw new ServerStartException([$"The data folder '{path}' is in use by another server. Stop that server, or use another folder with --data."], e);
        }
    }

    /// <summary>Describes the damage of a folder's database, and the ways out.</summary>
    public static string Describe(string path, InvalidDataException damage) =>
        $"The database '{DatabaseFiles.In(path).Path}' is damaged: {CauseOf(damage)}. Restore a backup into an empty folder with 'throttle import', "
        + $"or keep the readable records with 'throttle salvage --data {path}'.";

    /// <summary>Clears <see cref="LastEnd"/> if all earlier starts have ended before the first rules, and so before any bucket.</summary>
    public async Task ForgetFailedStartsAsync()
    {
        if (_lock.HadRules || Damage is not null)
        {
            return;
        }

        // The start's own check reports a record that cannot be read.
        var reading = Records.ReadAsync(RecordNames.Rules);
        await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (reading is { IsCompletedSuccessfully: true, Result: null })
        {
            LastEnd = null;
        }
    }

    /// <summary>Notes that the rules are stored, so that an empty database is a loss from now on.</summary>
    public void ReportRules() => _lock.Write(_lock.Stamp, hadRules: true);

    /// <summary>Writes what waits, and lets other processes use the folder.</summary>
    public void Dispose()
    {
        _signs.Dispose();
        Records.Dispose();

        // The next server adds the longest time between two signs, because it does not know whether this one has crashed.
        _lock.GiveSign(TimeProvider.System.GetUtcNow() - MostBetweenSigns);
        _lock.Dispose();
    }

    /// <summary>SQLite reports an I/O error if it cannot create the index of its log, which suggests broken hardware.</summary>
    private static bool IsFull(string path)
    {
        const long LeastFreeBytes = 64 * 1024;
        try
        {
            return new DriveInfo(path) is { TotalSize: > 0, AvailableFreeSpace: < LeastFreeBytes };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return false;
        }
    }

    private static void Create(string path)
    {
        // The data contains the keys of clients and the texts of queued work.
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    private static string CauseOf(InvalidDataException damage) =>
        ShownText.Cut(damage.Message.TrimEnd('.'), 200);

    private static RecordFile OpenOrCreate(DatabaseFiles files)
    {
        if (!files.Exists)
        {
            files.CreateDraft().MoveTo(files);
        }

        return RecordFile.Open(files.Path);
    }

    private RecordFile OpenRecords(DatabaseFiles files, bool discardsDamage)
    {
        try
        {
            files.RequireOwnLog(_lock.Stamp);
            files.RequireContent(_lock.HadRules);
            return OpenOrCreate(files);
        }
        catch (InvalidDataException e) when (discardsDamage)
        {
            var aside = files.SetAside();
            Damage = $"The data in '{files.Path}' was damaged ({CauseOf(e)}). The server starts without it{(File.Exists(aside) ? $", and has kept the file as '{aside}'" : "")}.";
            _lock.Write(stamp: 0, hadRules: false);
            return OpenOrCreate(files);
        }
        catch (InvalidDataException e)
        {
            throw new ServerStartException([$"{Describe(Path, e)} With --discard-damaged-data, a server starts without data."], e);
        }
    }
}
