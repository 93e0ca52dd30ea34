using System.Security.Cryptography;
using System.Text.Json;
using Throttle.Grains.Snapshots;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;

namespace Throttle.Silo.Backups;

/// <summary>Writes all records of a store as JSON Lines. Silos may use the store meanwhile: each bucket and queue is read together with its pages.</summary>
internal sealed class StoreExport(IRecords records, RecordCodec codec, Action<RecordName> reportUnreadable)
{
    private const int PagesAtOnce = 64;
    private const int MostAttempts = 100;

    private long _unreadable;

    /// <summary>Writes the export, and returns the number of its records. Unreadable ones are reported and left out.</summary>
    public async Task<long> WriteAsync(Stream output, Action<long> reportProgress, CancellationToken cancellationToken)
    {
        if (await records.ReadAsync(StoreImport.Unfinished).ConfigureAwait(false) is not null)
        {
            throw new IOException(StartCheck.UnfinishedImport);
        }

        var (buffered, count) = (new BufferedStream(output, 1 << 16), 0L);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Write(buffered, new() { Format = ExportLine.FormatName, Version = ExportLine.LatestVersion });
        await foreach (var page in records.PagesAsync(null, cancellationToken).ConfigureAwait(false))
        {
            // An import builds the index anew, because a queue can get its first work after the index was read.
            foreach (var found in page.Where(raw => !raw.Name.IsPage() && !raw.Name.IsDerived()))
            {
                foreach (var (name, _, value) in await WithPagesAsync(found).ConfigureAwait(false))
                {
                    var whole = Sealed(name, value)!;
                    Write(buffered, new() { State = name.State, Grain = name.Type, Key = name.Key, Value = whole });
                    hash.AppendData(whole);
                    count++;
                }
            }

            reportProgress(count);
        }

        // A mistyped service id must not look like a successful backup.
        Write(buffered, new()
        {
            Records = count > 0 ? count : throw new IOException("The store holds no records. Check its address and --service-id."),
            Sha256 = Convert.ToHexStringLower(hash.GetHashAndReset()),
            Unreadable = _unreadable > 0 ? _unreadable : null,
        });
        await buffered.FlushAsync(cancellationToken).ConfigureAwait(false);
        return count;
    }

    /// <summary>Returns a value with a checksum, which those of version 0.1.0 lack; null if it is damaged.</summary>
    public static byte[]? Sealed(RecordName name, byte[] value) => RecordChecksum.TryOpen(name, value, out var payload) ? RecordChecksum.Seal(name, payload.Span) : null;

    private static void Write(Stream output, ExportLine line)
    {
        output.Write(JsonSerializer.SerializeToUtf8Bytes(line, ExportJson.Default.ExportLine));
        output.WriteByte((byte)'\n');
    }

    /// <summary>Returns a record with the pages that it names. If its owner has dropped one of them meanwhile, the newer record is used.</summary>
    private async ValueTask<RawRecord[]> WithPagesAsync(RawRecord first)
    {
        var (raw, pages) = ((RawRecord?)first, (Dictionary<RecordName, RawRecord?>?)null);
        for (var attempt = 0; raw is not null; attempt++)
        {
            var record = Read(raw);
            var names = raw.Name.PagesOf(record).ToList();
            if (names.Count == 0)
            {
                // Without a valid snapshot, that record only describes the silos of this store.
                return record is null or SnapshotRecord ? [] : [raw];
            }

            // Pages never change, so a further attempt reads only the new ones.
            pages ??= [];
            foreach (var some in names.Where(name => !pages.ContainsKey(name)).Chunk(PagesAtOnce))
            {
                foreach (var (name, page) in some.Zip(await Task.WhenAll(some.Select(records.ReadAsync)).ConfigureAwait(false)))
                {
                    pages[name] = page;
                }
            }

            var missing = names.FindAll(name => pages[name] is null);
            var newer = missing.Count == 0 || attempt == MostAttempts ? raw : await records.ReadAsync(raw.Name).ConfigureAwait(false);
            if (newer?.Tag == raw.Tag)
            {
                missing.ForEach(LeaveOut);
                return [.. names.Select(name => pages[name]).OfType<RawRecord>().Where(page => Read(page) is not null), raw];
            }

            raw = newer;
        }

        return [];
    }

    private object? Read(RawRecord raw)
    {
        var record = codec.Read(raw);
        if (record is null)
        {
            LeaveOut(raw.Name);
        }

        return record;
    }

    private void LeaveOut(RecordName name)
    {
        _unreadable++;
        reportUnreadable(name);
    }
}
