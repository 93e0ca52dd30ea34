using Microsoft.Data.Sqlite;
using SQLitePCL;
using Throttle.Silo.Data;

namespace Throttle.Silo.Backups;

/// <summary>Copies all pages of a database as of one instant, damaged ones too.</summary>
internal static class DatabaseCopy
{
    private const int PagesOfStep = 2_048;

    /// <exception cref="InvalidDataException">The database is damaged.</exception>
    /// <exception cref="IOException">A disk has failed.</exception>
    public static void Make(DatabaseFiles files, DatabaseFiles copy, CancellationToken cancellationToken) =>
        files.Use(files.ReadingMode, from => copy.Use(SqliteOpenMode.ReadWriteCreate, to =>
        {
            Run(to, "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");

            // Without a transaction around the steps, each write of a server would start the copy again.
            Run(from, "BEGIN; SELECT 1 FROM sqlite_schema");
            CopyInSteps(from, to, cancellationToken);
            return true;
        }));

    private static void CopyInSteps(SqliteConnection from, SqliteConnection to, CancellationToken cancellationToken)
    {
        // Linux would collect gigabytes and write them at once, and a server's commits on that disk would wait for seconds.
        using var file = OperatingSystem.IsLinux()
            ? File.OpenHandle(to.DataSource, FileMode.Open, FileAccess.Write, FileShare.ReadWrite)
            : null;
        using var backup = raw.sqlite3_backup_init(to.Handle, "main", from.Handle, "main");
        var code = backup.IsInvalid ? raw.sqlite3_errcode(to.Handle) : raw.sqlite3_backup_step(backup, PagesOfStep);
        while (code == raw.SQLITE_OK)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (file is not null)
            {
                RandomAccess.FlushToDisk(file);
            }

            code = raw.sqlite3_backup_step(backup, PagesOfStep);
        }

        SqliteException.ThrowExceptionForRC(code, to.Handle);
    }

    private static void Run(SqliteConnection connection, string sql)
    {
        using var command = new SqliteCommand(sql, connection);
        command.ExecuteNonQuery();
    }
}
