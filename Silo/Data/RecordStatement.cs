using Microsoft.Data.Sqlite;
using SQLitePCL;
using Throttle.Grains.Storage;

namespace Throttle.Silo.Data;

/// <summary>A prepared statement on one record, whose key is the parameter <c>?1</c>. Not safe for concurrent use.</summary>
/// <remarks>
/// <see cref="SqliteCommand"/> would look up each parameter by name, and allocate a reader, for each execution. Failures are the same
/// <see cref="SqliteException"/>, but this class does not retry on a locked file.
/// </remarks>
internal sealed class RecordStatement(SqliteConnection connection, string sql) : IDisposable
{
    private sqlite3_stmt? _statement;
    private bool _isDisposed;

    /// <summary>Runs a query whose first columns are the version and the value; null if it finds no row.</summary>
    public RawRecord? Find(RecordName name)
    {
        var statement = BindKey(name);
        try
        {
            return Check(raw.sqlite3_step(statement)) == raw.SQLITE_ROW
                ? new(name, raw.sqlite3_column_text(statement, 0).utf8_to_string(), raw.sqlite3_column_blob(statement, 1).ToArray())
                : null;
        }
        finally
        {
            raw.sqlite3_reset(statement);
        }
    }

    /// <summary>Runs a change, and returns whether it has changed a row.</summary>
    /// <param name="name">The record.</param>
    /// <param name="expected">The parameter <c>?2</c>; null if the statement does not use it.</param>
    /// <param name="version">The parameter <c>?3</c>, which goes with a value.</param>
    /// <param name="value">The parameter <c>?4</c>; null if the statement does not use it.</param>
    public bool Change(RecordName name, string? expected, long version, byte[]? value)
    {
        var statement = BindKey(name);
        try
        {
            if (expected is not null)
            {
                Check(raw.sqlite3_bind_text(statement, 2, expected));
            }

            if (value is not null)
            {
                Check(raw.sqlite3_bind_int64(statement, 3, version));
                Check(raw.sqlite3_bind_blob(statement, 4, value));
            }

            Check(raw.sqlite3_step(statement));
            return raw.sqlite3_changes(connection.Handle) == 1;
        }
        finally
        {
            raw.sqlite3_reset(statement);
        }
    }

    /// <summary>Frees the statement. SQLite keeps the file open while a statement exists.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        _statement?.Dispose();
    }

    private sqlite3_stmt BindKey(RecordName name)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_statement is null)
        {
            Check(raw.sqlite3_prepare_v2(connection.Handle, sql, out var prepared));
            _statement = prepared;
        }

        Check(raw.sqlite3_bind_text(_statement, 1, name.ToUtf8(stackalloc byte[RecordName.UsualBytes])));
        return _statement;
    }

    private int Check(int code)
    {
        SqliteException.ThrowExceptionForRC(code, connection.Handle);
        return code;
    }
}
