using Microsoft.Data.Sqlite;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Data;

namespace Throttle.Silo.Backups;

/// <summary>Makes a damaged store usable again, with the records that are still readable. No server may use the store meanwhile.</summary>
internal sealed class Salvage(RecordCodec codec, Action<RecordName> reportUnreadable)
{
    /// <summary>Builds a new database from the pages of a folder's old one, which is kept. An undamaged folder stays as it is.</summary>
    public async Task<SalvageReport> RebuildAsync(string folder, CancellationToken cancellationToken)
    {
        var files = DatabaseFiles.In(folder);
        using var held = files.Exists || File.Exists(files.LogPath) ? DataFolder.Lock(folder) : throw new IOException($"'{files.Path}' does not exist.");
        files.RequireOwnLog(held.Stamp);
        var draft = files.CreateDraft();
        try
        {
            var hasGaps = draft.Use(SqliteOpenMode.ReadWrite, connection => CopyRows(files, connection, cancellationToken));
            SalvageReport report;
            using (var records = RecordFile.Open(draft.Path))
            {
                report = await RepairAsync(records, isDryRun: false, cancellationToken).ConfigureAwait(false);
            }

            if (report.Readable == 0)
            {
                throw new IOException($"'{files.Path}' holds no readable record. Restore a backup, or start with --discard-damaged-data.");
            }

            if (IsIntact(files) && report is { Unreadable: 0, HasRules: true })
            {
                return report;
            }

            held.Write(stamp: 0, hadRules: true);
            report = report with { HasGaps = hasGaps, Aside = files.SetAside() };
            draft.MoveTo(files);
            return report;
        }
        finally
        {
            draft.Delete();
        }
    }

    /// <summary>Deletes the damaged records of a store, and makes the others fit together again.</summary>
    public async Task<SalvageReport> RepairAsync(IRecords records, bool isDryRun, CancellationToken cancellationToken)
    {
        var rules = await records.ReadAsync(RecordNames.Rules).ConfigureAwait(false);
        var hasRules = rules is not null && (codec.IsReadable(rules) || IsWhole(rules));
        var (readable, unreadable, kept, index) = (0L, 0L, 0L, new QueueIndex(codec));

        // A store without any record that this version reads is not damaged, but somebody else's.
        isDryRun |= !await records.PagesAsync(null, cancellationToken).AnyAsync(page => page.Any(codec.IsReadable), cancellationToken).ConfigureAwait(false);
        await foreach (var page in records.PagesAsync(null, cancellationToken).ConfigureAwait(false))
        {
            var unknown = page.Where(raw => !codec.IsReadable(raw)).ToList();
            var bad = unknown.FindAll(raw => !IsWhole(raw));
            bad.ForEach(raw => reportUnreadable(raw.Name));
            (readable, unreadable, kept) = (readable + page.Count - unknown.Count, unreadable + bad.Count, kept + unknown.Count - bad.Count);
            if (!isDryRun)
            {
                index.Add(page);
                await records.DeleteAllAsync(bad).ConfigureAwait(false);
                await Task.WhenAll(hasRules ? [] : page.Select(raw => DetachFromRulesAsync(records, raw))).ConfigureAwait(false);
            }
        }

        // The index would lose the queues that this version cannot read.
        await (kept == 0 ? index.WriteAsync(records) : Task.CompletedTask).ConfigureAwait(false);
        return new(readable, unreadable, hasRules) { Kept = kept };
    }

    /// <summary>Whether an unreadable record is intact: a later release has written it, or an own silo as JSON.</summary>
    private static bool IsWhole(RawRecord raw) => JsonRecords.IsJson(raw) || (RecordChecksum.IsSealed(raw.Value) && RecordChecksum.TryOpen(raw.Name, raw.Value, out _));

    private static bool IsIntact(DatabaseFiles files)
    {
        try
        {
            files.RequireContent(hadRules: true);
            RecordFile.OpenSnapshot(files.Path).Dispose();
            return true;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <returns>Whether there were gaps.</returns>
    private static bool CopyRows(DatabaseFiles from, SqliteConnection to, CancellationToken cancellationToken)
    {
        using var pages = new SqlitePages(from);
        using var transaction = to.BeginTransaction();
        using var insert = new SqliteCommand(
            "INSERT INTO records (key, version, value) VALUES ($key, $version, $value) ON CONFLICT (key) DO UPDATE SET version = $version, value = $value WHERE version < $version",
            to,
            transaction);
        var (key, version, value) = (insert.Parameters.Add("$key", SqliteType.Text), insert.Parameters.Add("$version", SqliteType.Integer), insert.Parameters.Add("$value", SqliteType.Blob));
        var rows = new SqliteRows(pages);
        foreach (var row in rows.Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            (key.Value, version.Value, value.Value) = (RecordName.Parse(row.Key).ToString(), row.Version, row.Value);
            insert.ExecuteNonQuery();
        }

        transaction.Commit();
        return rows.HasGaps;
    }

    /// <summary>New rules begin at version 1. The old history does not lead to them, and a bucket of a later version would ignore their purges.</summary>
    private Task DetachFromRulesAsync(IRecords records, RawRecord raw)
    {
        if (codec.Read(raw) is BucketRecord { RulesVersion: > 1 } bucket)
        {
            bucket.RulesVersion = 1;
            return records.WriteAsync(raw.Name, raw.Tag, codec.Write(raw.Name, bucket));
        }

        if (raw.Name == SnapshotStore.Name)
        {
            var floor = new VersionFloor();
            floor.Add([raw], codec);
            return floor.WriteAsync(records, codec);
        }

        return raw.Name.Kind() == RecordNames.History ? records.DeleteAsync(raw.Name, raw.Tag) : Task.CompletedTask;
    }
}
