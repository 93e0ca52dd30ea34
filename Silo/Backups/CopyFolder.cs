using System.Runtime.InteropServices;
using Throttle.Silo.Data;

namespace Throttle.Silo.Backups;

/// <summary>The temporary folder for an export's copy of a database. The copy has customers' keys, so it must not stay behind.</summary>
internal sealed class CopyFolder : IDisposable
{
    private const string Prefix = "throttle-export-";

    // These differ from the names in a data folder, so that none is ever taken for a copy.
    private const string CopyName = "export-copy.db";
    private const string LockName = "export-copy.lock";

    private readonly string _path;
    private readonly FileStream _lock;
    private readonly PosixSignalRegistration _hangUp;

    private CopyFolder(string path, FileMode mode)
    {
        _path = path;
        _lock = new(Path.Combine(path, LockName), mode, FileAccess.ReadWrite, FileShare.None);
        _hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => Remove());
    }

    public DatabaseFiles Copy => new(Path.Combine(_path, CopyName));

    /// <returns>Null if the system's temporary folder cannot be written.</returns>
    public static CopyFolder? TryCreate()
    {
        CopyFolder? folder = null;
        Try(() => folder = new(Directory.CreateTempSubdirectory(Prefix).FullName, FileMode.CreateNew));
        return folder;
    }

    /// <summary>Removes the copies of exports that were killed. A running one holds its lock.</summary>
    public static void RemoveAbandoned(string parent) => Try(() =>
    {
        foreach (var path in Directory.GetDirectories(parent, Prefix + "*"))
        {
            if (File.Exists(Path.Combine(path, CopyName)))
            {
                Try(() => new CopyFolder(path, FileMode.Open).Dispose());
            }
        }
    });

    /// <summary>An open file needs no name, so even a kill leaves nothing behind after this. Windows keeps open files.</summary>
    public void Remove() => Try(() =>
    {
        Copy.Delete();
        File.Delete(Path.Combine(_path, LockName));
        Directory.Delete(_path);
    });

    public void Dispose()
    {
        _lock.Dispose();
        Remove();
        _hangUp.Dispose();
    }

    private static void Try(Action change)
    {
        try
        {
            change();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder is gone, in use, or another user's.
        }
    }
}
