using System.Buffers;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Throttle.Silo.Data;

/// <summary>
/// Compares the index of a <see cref="RecordFile"/> with its table, because a damaged key hides its record. SQLite's quick check omits this, and its
/// full check searches the index once for each record. Here, each is read once in its own order.
/// </summary>
internal static class RecordIndex
{
    /// <summary>Whether the index is sorted, and has the same keys and row ids as the table. False if either cannot be read.</summary>
    public static bool MatchesTable(SqliteConnection connection) =>
        Digest(connection, "SELECT key, rowid FROM records NOT INDEXED", isByKey: false) is { } table
        && table == Digest(connection, "SELECT key, rowid FROM records ORDER BY key", isByKey: true);

    /// <returns>The sum of the rows' hashes; null if a row is unreadable or out of order.</returns>
    private static long? Digest(SqliteConnection connection, string query, bool isByKey)
    {
        var code = raw.sqlite3_prepare_v2(connection.Handle, query, out var prepared);
        using var rows = prepared;
        var (sum, previous) = (0L, new ArrayBufferWriter<byte>());
        while (code is raw.SQLITE_OK or raw.SQLITE_ROW && (code = raw.sqlite3_step(rows)) == raw.SQLITE_ROW)
        {
            var key = raw.sqlite3_column_type(rows, 0) == raw.SQLITE_TEXT ? raw.sqlite3_column_blob(rows, 0) : [];
            if (key.IsEmpty || (isByKey && key.SequenceCompareTo(previous.WrittenSpan) <= 0))
            {
                return null;
            }

            var hash = default(HashCode);
            hash.AddBytes(key);
            hash.Add(raw.sqlite3_column_int64(rows, 1));
            sum += hash.ToHashCode();
            previous.ResetWrittenCount();
            previous.Write(key);
        }

        return code == raw.SQLITE_DONE ? sum : null;
    }
}
