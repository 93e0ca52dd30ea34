using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Silo.Stores;

namespace Throttle.Silo.Backups;

/// <summary>Fills a store from an export that was checked whole. No server may use the store meanwhile.</summary>
/// <remarks>
/// Records refer to each other by the versions of the rules, so two stores are never merged. While the import runs, a marker in the store names
/// the export. The marker keeps servers from starting, and lets the same export continue.
/// </remarks>
internal sealed class StoreImport
{
    private const int MostPageBytes = 4 << 20;

    private readonly ExportReader _file;
    private readonly byte[] _marker;

    private StoreImport(ExportReader file) => (_file, _marker) = (file, RecordChecksum.Seal(Unfinished, file.Hash));

    /// <summary>The name of the marker.</summary>
    public static RecordName Unfinished => RecordNames.Import;

    /// <summary>The number of Throttle's records in the export.</summary>
    public long Count { get; private init; }

    /// <summary>The number of records of an application's grains, which 0.2.0 took from a shared Redis. They are left out.</summary>
    public long Foreign { get; private init; }

    /// <summary>The number of records that the export says it has left out.</summary>
    public long Unreadable { get; private init; }

    /// <summary>The number of repeated records in an export without a checksum. A scan of Redis can repeat one, but so can an edit that drops another.</summary>
    public long Repeated { get; private init; }

    /// <summary>Checks an export.</summary>
    /// <exception cref="InvalidDataException">See <see cref="ExportReader.ReadAsync"/>.</exception>
    public static async Task<StoreImport> CheckAsync(ExportReader file, Action<long> reportProgress, CancellationToken cancellationToken)
    {
        var (count, foreign) = (0L, 0L);
        await foreach (var raw in file.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            foreign += IsForeign(raw) ? 1 : 0;
            reportProgress(++count);
        }

        var distinct = file.Last.Sha256 is not null ? count : await file.ReadAsync(cancellationToken)
            .Select(raw => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(raw.Name.ToString()))))
            .Distinct().LongCountAsync(cancellationToken).ConfigureAwait(false);
        return count > foreign
            ? new(file) { Count = count - foreign, Foreign = foreign, Unreadable = file.Last.Unreadable ?? 0, Repeated = count - distinct }
            : throw new InvalidDataException("it has no records of Throttle.");
    }

    /// <summary>Writes the records.</summary>
    /// <returns>False if the store already holds all of them.</returns>
    /// <exception cref="IOException">The store has failed, or holds other data that may not be replaced.</exception>
    public async Task<bool> WriteAsync(IRecords records, RecordCodec codec, bool replaces, Action<long> reportProgress, CancellationToken cancellationToken)
    {
        var marker = await records.ReadAsync(Unfinished).ConfigureAwait(false);
        var hasOthers = marker?.Value.AsSpan().SequenceEqual(_marker) != true && await records.HasAnyAsync(null, cancellationToken).ConfigureAwait(false);
        if (hasOthers && !replaces)
        {
            return marker is null && await IsInAsync(records, cancellationToken).ConfigureAwait(false)
                ? false
                : throw new IOException("The store holds other data, and nothing was changed. Use an empty store, or --replace to delete that data first.");
        }

        await ClaimAsync(records, wasClaimed: marker is not null, hasOthers).ConfigureAwait(false);
        if (hasOthers)
        {
            await ClearAsync(records, cancellationToken).ConfigureAwait(false);
            await records.PutAsync(Unfinished, _marker).ConfigureAwait(false);
        }

        var (index, floor, count) = (new QueueIndex(codec), new VersionFloor(), 0L);
        await foreach (var page in PagesAsync(cancellationToken).ConfigureAwait(false))
        {
            // A scan of Redis can repeat a record.
            await Task.WhenAll(Enumerable.Reverse(page).DistinctBy(raw => raw.Name).Select(raw => records.PutAsync(raw.Name, raw.Value))).ConfigureAwait(false);
            index.Add(page);
            floor.Add(page, codec);
            reportProgress(count += page.Length);
        }

        await index.WriteAsync(records).ConfigureAwait(false);
        await floor.WriteAsync(records, codec).ConfigureAwait(false);
        return await records.ReadAsync(Unfinished).ConfigureAwait(false) is { } own && own.Value.AsSpan().SequenceEqual(_marker)
            && await records.DeleteAsync(Unfinished, own.Tag).ConfigureAwait(false)
            ? true
            : throw new IOException("The store was emptied or changed during the import. Repeat the command with --replace.");
    }

    private static bool IsForeign(RawRecord raw) => !raw.Name.Type.StartsWith(RecordNames.GrainPrefix, StringComparison.Ordinal);

    private static async Task ClearAsync(IRecords records, CancellationToken cancellationToken)
    {
        await foreach (var page in records.PagesAsync(null, cancellationToken).ConfigureAwait(false))
        {
            await records.DeleteAllAsync(page.Where(raw => raw.Name != Unfinished)).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the marker, and then looks for a silo that has started since the store was opened.</summary>
    private async Task ClaimAsync(IRecords records, bool wasClaimed, bool hasOthers)
    {
        // The empty marker fits no export, so that a repeat clears the rest.
        await records.PutAsync(Unfinished, hasOthers ? RecordChecksum.Seal(Unfinished, []) : _marker).ConfigureAwait(false);
        if (records is SharedStore shared && await shared.RollCall.CountRecentAsync().ConfigureAwait(false) is > 0 and var silos)
        {
            await records.DeleteAllAsync(!wasClaimed && await records.ReadAsync(Unfinished).ConfigureAwait(false) is { } own ? [own] : []).ConfigureAwait(false);
            throw shared.RollCall.InUse(silos);
        }
    }

    private async IAsyncEnumerable<RawRecord[]> PagesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (page, bytes) = (new List<RawRecord>(), 0L);
        await foreach (var raw in _file.ReadAsync(cancellationToken).Where(raw => !IsForeign(raw)).ConfigureAwait(false))
        {
            page.Add(raw);
            if ((bytes += raw.Value.Length) >= MostPageBytes || page.Count == RecordScans.PageSize)
            {
                yield return [.. page];
                (page, bytes) = ([], 0);
            }
        }

        yield return [.. page];
    }

    /// <summary>Whether an export of the store would give the same records.</summary>
    private async Task<bool> IsInAsync(IRecords records, CancellationToken cancellationToken)
    {
        await foreach (var page in PagesAsync(cancellationToken).ConfigureAwait(false))
        {
            var found = await Task.WhenAll(page.Select(raw => records.ReadAsync(raw.Name))).ConfigureAwait(false);
            if (page.Zip(found).Any(pair => pair.Second is null || !pair.First.Value.AsSpan().SequenceEqual(StoreExport.Sealed(pair.First.Name, pair.Second.Value))))
            {
                return false;
            }
        }

        return Count == await records.PagesAsync(null, cancellationToken)
            .Select(page => page.LongCount(raw => !raw.Name.IsDerived())).SumAsync(cancellationToken).ConfigureAwait(false);
    }
}
