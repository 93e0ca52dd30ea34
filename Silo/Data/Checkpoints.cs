using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Throttle.Silo.Data;

/// <summary>Copies SQLite's log into the database, so that the log can begin again.</summary>
/// <remarks>
/// The log begins again only after a copy during which nothing was written. So changes wait for a usual copy. The log that a backup leaves
/// takes seconds, and is copied beside the changes: each pass has only what came during the one before, until one is short enough to wait for.
/// </remarks>
/// <param name="copy">Copies what no reader still needs, on a connection of its own. Returns the log's copied pages.</param>
/// <param name="awaitRead">Waits for the end of the read that this process has under way.</param>
internal sealed class Checkpoints(Func<int> copy, Action awaitRead) : IDisposable
{
    /// <summary>Each key of a transaction changes another page of the index. SQLite's default would copy almost every time.</summary>
    public const int UsualPages = 8_000;

    /// <summary>A log with more pages is copied beside the changes.</summary>
    public const int MostPagesToWaitFor = 12_000;

    /// <summary>While a reader keeps a long log, it grows by this much from one try to the next.</summary>
    public const int PagesBetweenPasses = 128;

    // Small transactions show that there is time for frequent, short copies. At full load, long ones are less work in total.
    private const int SmallTransaction = 16;
    private const int SmallTransactionsOfCheckpoint = 128;

    // SQLITE_CHECKPOINT_NOOP
    private const int OnlyCount = -1;

    private static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPatience = TimeSpan.FromMinutes(1);

    private Task _pass = Task.CompletedTask;
    private TimeSpan _patience = FirstPatience;
    private int _pagesOfPass;
    private int _copied;
    private long _smallTransactions;

    public static int CountPages(SqliteConnection connection)
    {
        _ = raw.sqlite3_wal_checkpoint_v2(connection.Handle, "main", OnlyCount, out var pages, out _);
        return pages;
    }

    /// <summary>Waits for no reader. If it fails, the changes stay in the log.</summary>
    public static int Copy(SqliteConnection connection)
    {
        _ = raw.sqlite3_wal_checkpoint_v2(connection.Handle, "main", raw.SQLITE_CHECKPOINT_PASSIVE, out _, out var copied);
        return copied;
    }

    /// <summary>Copies the log if that is due. Only the writing thread calls this.</summary>
    /// <param name="changes">The changes of the transaction.</param>
    /// <param name="pages">The pages that the log has now.</param>
    public void AfterTransaction(int changes, int pages)
    {
        if (pages > MostPagesToWaitFor)
        {
            CatchUp(pages);
            return;
        }

        _patience = FirstPatience;
        _pagesOfPass = 0;
        var hasTime = changes <= SmallTransaction && ++_smallTransactions % SmallTransactionsOfCheckpoint == 0;
        if (hasTime || pages >= UsualPages)
        {
            copy();
        }
    }

    /// <summary>Waits for the pass that is under way.</summary>
    public void Dispose() => _pass.Wait();

    private void CatchUp(int pages)
    {
        if (!_pass.IsCompleted || Math.Abs(pages - _pagesOfPass) < PagesBetweenPasses)
        {
            return;
        }

        _pagesOfPass = pages;
        _pass = Task.Factory.StartNew(CopyBetweenReads, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (!_pass.Wait(_patience))
        {
            // On a disk that cannot keep up, the changes must wait in the end.
            _patience = _patience < LongestPatience ? _patience * 2 : _patience;
        }
    }

    /// <summary>A read that began before the copy keeps the log, and during a scan there always is one.</summary>
    private void CopyBetweenReads()
    {
        var before = _copied;
        _copied = copy();
        if (_copied == before)
        {
            // Another process keeps the log, so waiting would gain nothing.
            return;
        }

        awaitRead();
        _copied = copy();
        awaitRead();
    }
}
