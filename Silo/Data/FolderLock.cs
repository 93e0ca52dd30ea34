using System.Buffers.Binary;

namespace Throttle.Silo.Data;

/// <summary>
/// The lock file of a data folder. Its time tells when the last server ended, and its content what the database was like. Version 0.1.0 leaves it
/// empty. A failed write is ignored, because a server must also run on a full disk.
/// </summary>
internal sealed class FolderLock : IDisposable
{
    public const string Name = "throttle.lock";

    private readonly FileStream _file;
    private readonly byte[] _content = new byte[sizeof(int) + 1];

    /// <summary>Takes the lock of a folder.</summary>
    /// <exception cref="IOException">Another process has it; see <see cref="IsHeldByAnother"/>.</exception>
    public FolderLock(string folder)
    {
        _file = new(Path.Combine(folder, Name), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        RandomAccess.Read(_file.SafeFileHandle, _content, 0);
        LastSign = File.GetLastWriteTimeUtc(_file.SafeFileHandle);
    }

    /// <summary>The time that the previous holder has left.</summary>
    public DateTimeOffset LastSign { get; }

    /// <summary>The <see cref="DatabaseFiles.Stamp"/> of the database to which the write-ahead log belongs; 0 if it is unknown.</summary>
    public int Stamp => BinaryPrimitives.ReadInt32LittleEndian(_content);

    /// <summary>Whether the database has held rules. It is never empty again after that.</summary>
    public bool HadRules => _content[^1] != 0;

    // The numbers of the error that a file is locked: on Linux, on macOS, and on Windows.
    public static bool IsHeldByAnother(Exception e) => e.HResult is 11 or 35 or unchecked((int)0x80070020);

    /// <summary>Replaces the content, and returns whether it is on the disk.</summary>
    public bool Write(int stamp, bool hadRules) => Try(() =>
    {
        BinaryPrimitives.WriteInt32LittleEndian(_content, stamp);
        _content[^1] = hadRules ? (byte)1 : (byte)0;
        RandomAccess.Write(_file.SafeFileHandle, _content, 0);
        RandomAccess.FlushToDisk(_file.SafeFileHandle);
    });

    /// <summary>Sets the time. After a failure, the next server assumes an earlier end, so its buckets in memory may start with too many permits.</summary>
    public void GiveSign(DateTimeOffset time) => Try(() => File.SetLastWriteTimeUtc(_file.SafeFileHandle, time.UtcDateTime));

    public void Dispose() => _file.Dispose();

    private static bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            return false;
        }
    }
}
