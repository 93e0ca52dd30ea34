using System.Text;
using Microsoft.Data.Sqlite;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Stores;

namespace Throttle.Silo.Data;

/// <summary>
/// Records in a SQLite file, each with a version. One thread writes: it puts all changes that wait into one transaction, and reports them as done
/// when they are on the disk. If a transaction fails, all of its changes fail, and the file stays as it was. Safe for concurrent use.
/// </summary>
internal sealed class RecordFile : IRecords, IDisposable
{
    /// <summary>From this size on, a <see cref="PageCheck"/> is faster than SQLite's own check.</summary>
    public const long LargeFileBytes = 16 << 20;

    /// <summary>The size to which the log shrinks after a long read, such as a backup.</summary>
    public const long UsualLogBytes = 48 << 20;

    private const int LockPatienceSeconds = 1;
    private const long Format = 1;

    // The casts keep a NUL in a key, and turn a damaged column into a damaged record.
    private const string Columns = "ifnull(CAST(version AS TEXT), '0'), ifnull(CAST(value AS BLOB), x'')";
    private const string Select = $"SELECT {Columns}, CAST(key AS BLOB) FROM records";

    private readonly SqliteConnection _writing;
    private readonly SqliteConnection _reading;
    private readonly SqliteConnection _copying;
    private readonly SqliteCommand _beginReads;
    private readonly SqliteCommand _endReads;
    private readonly RecordStatement _find;
    private readonly Lock _readingGate = new();
    private readonly Lock _writingGate = new();
    private readonly Lock _copyingGate = new();
    private readonly Batcher<RecordName, RawRecord?> _reads;
    private readonly RecordFileWriter _writer;

    private RecordFile(SqliteConnection writing, SqliteConnection reading, SqliteConnection copying, long lastVersion)
    {
        (_writing, _reading) = (writing, reading);
        _copying = copying;
        (_beginReads, _endReads) = (new("SAVEPOINT reads", reading), new("RELEASE reads", reading));

        // Unlike a command, the statement does not wait for a locked file by itself.
        SQLitePCL.raw.sqlite3_busy_timeout(reading.Handle, LockPatienceSeconds * 1_000);
        _find = new(reading, $"SELECT {Columns} FROM records WHERE key = ?1");
        _reads = new(names => Task.FromResult(Use(_readingGate, () => FindAll(names))));
        _writer = new(writing, _writingGate, lastVersion, new(CopyLog, AwaitRead));
    }

    /// <summary>Whether the file was missing or had no table, and was set up by <see cref="Open"/>.</summary>
    public bool IsNew { get; private init; }

    /// <summary>Opens the file, or creates it, and checks that it is not damaged.</summary>
    /// <param name="path">The file.</param>
    /// <param name="isSnapshot">Whether to only read, and to see the records as they are now. A server may use the file meanwhile.</param>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="IOException">The file cannot be used for another reason.</exception>
    public static RecordFile Open(string path, bool isSnapshot = false)
    {
        var connections = new List<SqliteConnection>();
        try
        {
            var lastVersion = new FileInfo(path) is { Exists: true, Length: >= LargeFileBytes } ? PageCheck.Run(new(path)) : null;
            connections.Add(Connect(path, isSnapshot));
            if (lastVersion is null || !HasUsualSchema(connections[0]))
            {
                CheckRecords(connections[0]);
            }

            var isNew = CheckFormat(connections[0], path, mayCreate: !isSnapshot);
            lastVersion ??= (long)Ask(connections[0], "SELECT ifnull(max(version), 0) FROM records")!;
            connections.Add(Connect(path, isSnapshot));
            if (isSnapshot)
            {
                Ask(connections[1], "BEGIN; SELECT 1 FROM records LIMIT 1");
            }

            connections.Add(Connect(path, isSnapshot));
            return new(connections[0], connections[1], connections[2], lastVersion.Value) { IsNew = isNew };
        }
        catch (Exception e)
        {
            connections.ForEach(connection => connection.Dispose());
            throw e is SqliteException { SqliteErrorCode: var code }
                ? code is SQLitePCL.raw.SQLITE_CORRUPT or SQLitePCL.raw.SQLITE_NOTADB
                    ? new InvalidDataException(e.Message, e)
                    : new IOException(e.Message, e)
                : e;
        }
    }

    /// <summary>Opens the file for reading only; see <see cref="Open"/>.</summary>
    public static RecordFile OpenSnapshot(string path) => Open(path, isSnapshot: true);

    public Task<RawRecord?> ReadAsync(RecordName name) => _reads.RunAsync(name);

    public Task<string?> WriteAsync(RecordName name, string? expected, byte[] value) => _writer.ChangeAsync(name, expected, value);

    public async Task<bool> DeleteAsync(RecordName name, string expected) => await _writer.ChangeAsync(name, expected, null).ConfigureAwait(false) is not null;

    public Task<RecordPage> ScanAsync(RecordName? prefix, string? cursor, int count) => Task.Run(() => Use(_readingGate, () =>
    {
        var range = KeyRange.Of(Encoding.UTF8.GetBytes($"{prefix}"), cursor);
        using var command = _reading.CreateCommand();
        command.CommandText = $"{Select} WHERE key >= CAST($from AS TEXT) AND key < CAST($below AS TEXT) ORDER BY key LIMIT $count";
        command.Parameters.AddRange([new SqliteParameter("$from", range.From), new("$below", range.Below), new("$count", (object)count)]);
        using var rows = command.ExecuteReader();
        var (records, key, bytes) = (new List<RawRecord>(), range.From, 0L);
        while (bytes < RecordPage.FullBytes && rows.Read())
        {
            key = rows.GetFieldValue<byte[]>(2);
            records.Add(new(RecordName.Parse(Encoding.UTF8.GetString(key)), rows.GetString(0), rows.GetFieldValue<byte[]>(1)));
            bytes += records[^1].Value.Length;
        }

        var isLast = records.Count < count && bytes < RecordPage.FullBytes;
        return new RecordPage(records.FindAll(RecordNames.IsThrottles), isLast ? null : KeyRange.CursorAfter(key));
    }));

    public Task<bool> ScrubAsync() => Task.Run(() => Use(_copyingGate, () =>
    {
        // Most of the work needs to keep nobody waiting.
        CopyLog();
        return Use(_writingGate, () => Use(_readingGate, () => Ask(_writing, "PRAGMA wal_checkpoint(TRUNCATE)"))) is 0L;
    }));

    /// <summary>Finishes the changes that wait, and closes the file.</summary>
    public void Dispose()
    {
        _writer.Dispose();
        lock (_readingGate)
        {
            _find.Dispose();
            _beginReads.Dispose();
            _endReads.Dispose();
            _reading.Dispose();
        }

        lock (_copyingGate)
        {
            _copying.Dispose();
            _writing.Dispose();
        }
    }

    internal static IOException Explain(Exception e) => new($"The data folder cannot be used: {e.Message}", e);

    private static T Use<T>(Lock gate, Func<T> use)
    {
        try
        {
            lock (gate)
            {
                return use();
            }
        }
        catch (SqliteException e)
        {
            throw Explain(e);
        }
    }

    private static SqliteConnection Connect(string path, bool isReadOnly)
    {
        // A backup with another program can lock the file for a moment.
        var text = new SqliteConnectionStringBuilder { DataSource = path, Pooling = false, DefaultTimeout = LockPatienceSeconds };
        text.Mode = isReadOnly ? new DatabaseFiles(path).ReadingMode : SqliteOpenMode.ReadWriteCreate;
        var connection = new SqliteConnection(text.ToString());
        try
        {
            connection.Open();
            if (!isReadOnly)
            {
                // On macOS, a plain fsync leaves the data in the drive's cache.
                Ask(connection, "PRAGMA fullfsync = ON");
                Ask(connection, "PRAGMA journal_mode = WAL");
                Ask(connection, "PRAGMA synchronous = FULL");
                Ask(connection, "PRAGMA secure_delete = ON");

                // Each key of a transaction changes another page of the index. The default would spill almost every time.
                Ask(connection, "PRAGMA cache_size = -16384");
                Ask(connection, "PRAGMA wal_autocheckpoint = 0");
                Ask(connection, $"PRAGMA journal_size_limit = {UsualLogBytes}");
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private static bool HasUsualSchema(SqliteConnection connection)
    {
        var roots = Ask(connection, "SELECT group_concat(type || rootpage) FROM sqlite_schema") as string;
        return roots == $"table{PageCheck.TableRoot},index{PageCheck.IndexRoot}"
            && Ask(connection, "PRAGMA quick_check(sqlite_schema)") is "ok";
    }

    private static void CheckRecords(SqliteConnection connection)
    {
        // The full check is slow, so it only confirms and names a fault. A server may write meanwhile, so all checks share one transaction.
        Ask(connection, "BEGIN");
        var isWhole = Ask(connection, "PRAGMA quick_check(1)") is "ok" && RecordIndex.MatchesTable(connection);
        if (!isWhole && Ask(connection, "PRAGMA integrity_check(1)") is not "ok" and var fault)
        {
            throw new InvalidDataException($"{fault}".Replace("*** in database main ***", "", StringComparison.Ordinal).ReplaceLineEndings(" ").Trim());
        }

        Ask(connection, "COMMIT");
    }

    /// <returns>Whether the table had to be created.</returns>
    private static bool CheckFormat(SqliteConnection connection, string path, bool mayCreate)
    {
        var format = (long)Ask(connection, "PRAGMA user_version")!;
        if (format > Format)
        {
            throw new IOException($"A newer version of Throttle has written '{path}'");
        }

        var isNew = Ask(connection, "SELECT count(*) FROM pragma_table_info('records') WHERE name IN ('key', 'version', 'value')") is not 3L;
        if (isNew && (format != 0 || !mayCreate))
        {
            throw new InvalidDataException("The table of the records is missing");
        }

        if (format == 0 && mayCreate)
        {
            Ask(connection, "CREATE TABLE IF NOT EXISTS records (key TEXT NOT NULL UNIQUE, version INTEGER NOT NULL, value BLOB NOT NULL)");
            Ask(connection, $"PRAGMA user_version = {Format}");
        }

        return isNew;
    }

    private static object? Ask(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }

    private void AwaitRead() => _readingGate.EnterScope().Dispose();

    private int CopyLog()
    {
        lock (_copyingGate)
        {
            ObjectDisposedException.ThrowIf(_copying.Handle is null, this);
            return Checkpoints.Copy(_copying);
        }
    }

    /// <summary>Reads in one transaction, because each transaction locks the file. Unlike <c>BEGIN</c>, a savepoint also works within a snapshot.</summary>
    private RawRecord?[] FindAll(RecordName[] names)
    {
        if (names is [var only])
        {
            return [_find.Find(only)];
        }

        _beginReads.ExecuteNonQuery();
        try
        {
            return Array.ConvertAll(names, _find.Find);
        }
        finally
        {
            _endReads.ExecuteNonQuery();
        }
    }
}
