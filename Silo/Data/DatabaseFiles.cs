using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Data.Sqlite;
using Throttle.Server.Hosting;

namespace Throttle.Silo.Data;

/// <summary>A SQLite database with its write-ahead log, as files.</summary>
internal sealed record DatabaseFiles(string Path)
{
    private const int SmallestPage = 512;
    private const int StampOffset = 40;

    private static readonly string[] Ends = ["-shm", "-wal", ""];

    public static ReadOnlySpan<byte> Magic => "SQLite format 3\0"u8;

    public string LogPath => Path + "-wal";

    public bool Exists => File.Exists(Path);

    /// <summary>
    /// The mode in which reading changes no file. A read-only connection would leave a new log behind, and any other would apply an old one.
    /// </summary>
    public SqliteOpenMode ReadingMode => File.Exists(LogPath) ? SqliteOpenMode.ReadOnly : SqliteOpenMode.ReadWrite;

    public long LogBytes => new FileInfo(LogPath) is { Exists: true } log ? log.Length : 0;

    private bool HasLog => LogBytes > 0;

    public static DatabaseFiles In(string folder) => new(System.IO.Path.Combine(folder, "throttle.db"));

    /// <summary>Checks for the losses that SQLite would take for a new database.</summary>
    /// <exception cref="InvalidDataException">The database was deleted or emptied, or is damaged.</exception>
    public void RequireContent(bool hadRules)
    {
        var loss = !Exists ? (hadRules || HasLog ? "the file is missing" : null)
            : new FileInfo(Path).Length is < SmallestPage and var length ? $"the file has only {length} bytes"
            : Ask(ReadingMode, "SELECT count(*) FROM pragma_table_info('records') WHERE name IN ('key', 'version', 'value')") is not 3L ? "it has no table of records"
            : hadRules && Ask(ReadingMode, "SELECT 1 FROM records LIMIT 1") is null ? "all records are gone"
            : null;
        if (loss is not null)
        {
            throw new InvalidDataException(loss);
        }
    }

    /// <summary>Refuses a log that belongs to another database. SQLite would apply it, and so mix the two.</summary>
    /// <exception cref="ServerStartException">A backup was copied over the database of a server that had crashed.</exception>
    public void RequireOwnLog(int stamp)
    {
        if (stamp == 0 || !Exists || !HasLog)
        {
            return;
        }

        var head = new byte[StampOffset + sizeof(int)];
        using var file = File.OpenHandle(Path, share: FileShare.ReadWrite);
        if (RandomAccess.Read(file, head, 0) == head.Length && head.AsSpan().StartsWith(Magic) && BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(StampOffset)) != stamp)
        {
            throw new ServerStartException([
                $"'{Path}' was replaced, but '{LogPath}' holds changes of the database before it. To use a restored backup, delete that file. "
                + $"If both files do belong together, delete {FolderLock.Name}."]);
        }
    }

    /// <summary>Writes a random number into the head of the file, as its schema version. SQLite's backups get another one.</summary>
    /// <returns>The number; 0 if a reader or a full disk keeps it from the file.</returns>
    public int Stamp()
    {
        var stamp = RandomNumberGenerator.GetInt32(1 << 20, 1 << 30);
        try
        {
            return Ask(SqliteOpenMode.ReadWrite, $"PRAGMA fullfsync = ON; PRAGMA schema_version = {stamp}; PRAGMA wal_checkpoint(TRUNCATE)") is 0L ? stamp : 0;
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Creates an empty database under another name. A crash therefore never leaves a file that looks emptied.</summary>
    public DatabaseFiles CreateDraft()
    {
        var draft = new DatabaseFiles(Path + ".new");
        draft.Delete();
        RecordFile.Open(draft.Path).Dispose();
        return draft;
    }

    /// <summary>Renames the files, and returns the new path.</summary>
    public string SetAside()
    {
        var aside = string.Create(CultureInfo.InvariantCulture, $"{Path}.damaged-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss.fff}");
        MoveTo(new(aside));
        return aside;
    }

    public void MoveTo(DatabaseFiles other)
    {
        foreach (var end in Ends.Where(end => File.Exists(Path + end)))
        {
            File.Move(Path + end, other.Path + end, overwrite: true);
        }
    }

    public void Delete() => Array.ForEach(Ends, end => File.Delete(Path + end));

    /// <summary>Uses a connection of its own.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="IOException">SQLite has failed for another reason.</exception>
    public T Use<T>(SqliteOpenMode mode, Func<SqliteConnection, T> use)
    {
        try
        {
            using var connection = new SqliteConnection(new SqliteConnectionStringBuilder { DataSource = Path, Mode = mode, Pooling = false, DefaultTimeout = 1 }.ToString());
            connection.Open();
            return use(connection);
        }
        catch (SqliteException e)
        {
            throw e.SqliteErrorCode is SQLitePCL.raw.SQLITE_CORRUPT or SQLitePCL.raw.SQLITE_NOTADB or SQLitePCL.raw.SQLITE_ERROR
                ? new InvalidDataException(e.Message, e)
                : new IOException(e.Message, e);
        }
    }

    private object? Ask(SqliteOpenMode mode, string sql) => Use(mode, connection =>
    {
        using var command = new SqliteCommand(sql, connection);
        return command.ExecuteScalar();
    });
}
