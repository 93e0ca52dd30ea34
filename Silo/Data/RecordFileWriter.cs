using System.Globalization;
using Microsoft.Data.Sqlite;
using Throttle.Grains.Storage;

namespace Throttle.Silo.Data;

/// <summary>The thread that writes a <see cref="RecordFile"/>, with one transaction for all changes that wait. Safe for concurrent use.</summary>
internal sealed class RecordFileWriter : IDisposable
{
    private const int MostInTransaction = 1_000;

    private readonly Checkpoints _checkpoints;
    private readonly Lock _connectionGate;
    private readonly SqliteCommand _begin;
    private readonly SqliteCommand _commit;
    private readonly SqliteCommand _rollBack;
    private readonly RecordStatement _insert;
    private readonly RecordStatement _update;
    private readonly RecordStatement _delete;
    private readonly Queue<Change> _waiting = new();
    private readonly Thread _thread;
    private long _lastVersion;
    private bool _isClosed;

    /// <param name="connection">The connection, which the caller closes after this writer.</param>
    /// <param name="connectionGate">The lock that each user of the connection holds.</param>
    /// <param name="lastVersion">The highest version in the file.</param>
    /// <param name="checkpoints">Keeps the log short. It ends with this writer.</param>
    public RecordFileWriter(SqliteConnection connection, Lock connectionGate, long lastVersion, Checkpoints checkpoints)
    {
        _checkpoints = checkpoints;
        (_connectionGate, _lastVersion) = (connectionGate, lastVersion);

        // These commands wait for a locked file. The statements between them already have the lock.
        (_begin, _commit, _rollBack) = (new("BEGIN IMMEDIATE", connection), new("COMMIT", connection), new("ROLLBACK", connection));
        _insert = new(connection, "INSERT INTO records (key, version, value) VALUES (?1, ?3, ?4) ON CONFLICT (key) DO NOTHING");
        _update = new(connection, "UPDATE records SET version = ?3, value = ?4 WHERE key = ?1 AND version = ?2");
        _delete = new(connection, "DELETE FROM records WHERE key = ?1 AND version = ?2");
        _thread = new Thread(WriteAll) { IsBackground = true, Name = "Throttle data" };
        _thread.Start();
    }

    /// <summary>Changes a record, and completes when the change is on the disk.</summary>
    /// <param name="name">The record.</param>
    /// <param name="expected">The version that the record must have; null if there must be none.</param>
    /// <param name="value">The new value; null removes the record.</param>
    /// <returns>The new version, which is 0 for a removed record; null if nothing has changed.</returns>
    public Task<string?> ChangeAsync(RecordName name, string? expected, byte[]? value)
    {
        var change = new Change(name, expected, value is null ? 0 : Interlocked.Increment(ref _lastVersion), value);
        lock (_waiting)
        {
            if (_isClosed)
            {
                return Task.FromException<string?>(new ObjectDisposedException(nameof(RecordFile)));
            }

            _waiting.Enqueue(change);
            if (_waiting.Count == 1)
            {
                Monitor.Pulse(_waiting);
            }
        }

        return change.Task;
    }

    /// <summary>Finishes the changes that wait.</summary>
    public void Dispose()
    {
        lock (_waiting)
        {
            _isClosed = true;
            Monitor.Pulse(_waiting);
        }

        _thread.Join();
        _checkpoints.Dispose();
        Array.ForEach<IDisposable>([_begin, _commit, _rollBack, _insert, _update, _delete], statement => statement.Dispose());
    }

    private void WriteAll()
    {
        for (var changes = new List<Change>(); Take(changes); changes.Clear())
        {
            int pages;
            lock (_connectionGate)
            {
                Write(changes);
                pages = Checkpoints.CountPages(_begin.Connection!);
            }

            _checkpoints.AfterTransaction(changes.Count, pages);
        }
    }

    /// <summary>Waits for changes. Returns false once the writer is closed and none is left.</summary>
    private bool Take(List<Change> changes)
    {
        lock (_waiting)
        {
            while (_waiting.Count == 0 && !_isClosed)
            {
                Monitor.Wait(_waiting);
            }

            while (changes.Count < MostInTransaction && _waiting.TryDequeue(out var next))
            {
                changes.Add(next);
            }
        }

        return changes.Count > 0;
    }

    private void Write(List<Change> changes)
    {
        try
        {
            _begin.ExecuteNonQuery();
            foreach (var change in changes)
            {
                var statement = change.Value is null ? _delete : change.Expected is null ? _insert : _update;
                change.IsMade = statement.Change(change.Name, change.Expected, change.Version, change.Value);
            }

            _commit.ExecuteNonQuery();
        }
        catch (Exception e)
        {
            RollBack();
            changes.ForEach(change => change.SetException(RecordFile.Explain(e)));
            return;
        }

        changes.ForEach(change => change.SetResult(change.IsMade ? change.Version.ToString(CultureInfo.InvariantCulture) : null));
    }

    private void RollBack()
    {
        try
        {
            _rollBack.ExecuteNonQuery();
        }
        catch (SqliteException)
        {
            // SQLite itself ends the transaction after some failures, such as a full disk.
        }
    }

    private sealed class Change(RecordName name, string? expected, long version, byte[]? value)
        : TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public RecordName Name => name;

        public string? Expected => expected;

        public long Version => version;

        public byte[]? Value => value;

        public bool IsMade { get; set; }
    }
}
