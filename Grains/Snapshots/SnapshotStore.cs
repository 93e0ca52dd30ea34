using Microsoft.Extensions.Logging;
using Throttle.Core.Budgets;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Snapshots;

/// <summary>Keeps snapshots in any grain storage. Safe for concurrent use.</summary>
/// <remarks>
/// The record names a snapshot before its first page is written, and until its last page is deleted. So no crash leaves a page with client keys
/// that nobody finds again.
/// </remarks>
internal sealed partial class SnapshotStore(SiloContext silo, ILocalSiloDetails self, ILogger<SnapshotStore> log)
{
    public const string Kind = "snapshot";
    public const string PageKind = "rows";
    public const string GrainType = "throttle-snapshot";

    // Even in Base64, a page fits the 400 kB of an item in DynamoDB.
    private const int PageBytes = 240_000;
    private const long QueueTicks = 2 * TimeSpan.TicksPerMinute;

    // A page is copied several times on its way to the store.
    private static readonly int PagesAtOnce = Math.Max(1, MemoryBudget.FitCache(16, bytesEach: 4 * PageBytes));

    private readonly PatientStorage _storage = new(silo);

    public static RecordName Name { get; } = new(Kind, GrainType, Kind);

    /// <summary>Whether the storage outlasts the cluster.</summary>
    public bool IsLasting => !silo.IsStorageInMemory;

    private string Self => self.SiloAddress.ToParsableString();

    public static RecordName NameOfPage(int number) => Name with { State = PageNumbers.NameOf(PageKind, number) };

    /// <inheritdoc cref="PatientStorage.ChangeAsync"/>
    public async Task<SnapshotRecord> ChangeAsync(Func<SnapshotRecord, SnapshotRecord> change, CancellationToken cancellationToken)
    {
        var none = new SnapshotRecord();
        return await _storage.ChangeAsync<SnapshotRecord>(Name, Change, cancellationToken).ConfigureAwait(false) ?? none;

        SnapshotRecord? Change(SnapshotRecord? stored)
        {
            var changed = change(stored ?? none);
            return ReferenceEquals(changed, none) ? null : changed;
        }
    }

    /// <summary>Writes the pages of a snapshot, which is not valid yet.</summary>
    /// <exception cref="IOException">Other silos have counted this one as lost, and have gone on.</exception>
    public async Task<SnapshotEntry> WriteAsync(
        SnapshotBytes packed, long rulesVersion, bool hasQueues, CancellationToken cancellationToken)
    {
        var pages = (int)((packed.Length + PageBytes - 1) / PageBytes);
        var entry = new SnapshotEntry(Self, packed.Hash, pages, silo.Clock.Now, rulesVersion) { HasQueues = hasQueues };
        var record = await ChangeAsync(stored => Announce(stored, entry), cancellationToken).ConfigureAwait(false);
        entry = Array.Find(record.Entries, entry.IsSameAs) ?? throw TooLate();
        LogWriting(log, packed.Length);
        await ForEachPageAsync(entry, WritePageAsync).ConfigureAwait(false);
        return entry;

        Task<SnapshotPageRecord?> WritePageAsync(int number)
        {
            var bytes = packed.Slice((long)(number - entry.FirstPage) * PageBytes, PageBytes);
            var page = new SnapshotPageRecord { Hash = entry.Hash, Bytes = bytes };
            return _storage.ChangeAsync<SnapshotPageRecord>(NameOfPage(number), _ => page, cancellationToken);
        }
    }

    /// <summary>Makes a written snapshot valid, in one write with the silo's goodbye.</summary>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public async Task CommitAsync(SnapshotEntry entry, Func<SnapshotRecord, SnapshotRecord> sayGoodbye, CancellationToken cancellationToken)
    {
        var record = await ChangeAsync(Commit, cancellationToken).ConfigureAwait(false);
        if (!Array.Exists(record.FindValid(), entry.IsSameAs))
        {
            await DeletePagesAsync(entry, cancellationToken).ConfigureAwait(false);
            throw TooLate();
        }

        SnapshotRecord Commit(SnapshotRecord stored) => IsEnded(stored) || !Array.Exists(stored.Entries, entry.IsSameAs)
            ? stored
            : sayGoodbye(stored).WithValidity(true, entry.IsSameAs);
    }

    /// <summary>Reads the record in one attempt; null if the store fails, or does not outlast the cluster.</summary>
    public async Task<SnapshotRecord?> TryReadRecordAsync(CancellationToken cancellationToken)
    {
        if (!IsLasting)
        {
            return null;
        }

        try
        {
            using var deadline = silo.StorageDeadlines.Next(cancellationToken);
            return await _storage.ReadOnceAsync<SnapshotRecord>(Name, deadline.Token).ConfigureAwait(false) ?? new();
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // The restore repeats the read, and reports its failure.
            return null;
        }
    }

    /// <summary>Reads the valid snapshots. They count only after <see cref="ClaimAsync"/>.</summary>
    /// <param name="spill">Holds the bytes of a snapshot meanwhile.</param>
    /// <param name="takeAsync">Receives the bytes of each whole snapshot, one after the other.</param>
    /// <param name="cancellationToken">Ends the read.</param>
    public async Task<FoundSnapshots> ReadAsync(
        SpillFile spill, Func<SnapshotEntry, SnapshotBytes, Task> takeAsync, CancellationToken cancellationToken)
    {
        var record = await _storage.ReadAsync<SnapshotRecord>(Name, cancellationToken).ConfigureAwait(false) ?? new();
        var whole = new List<SnapshotEntry>();
        foreach (var entry in record.FindValid())
        {
            using var bytes = new SnapshotBytes(spill);
            await ForEachPageAsync(entry, ReadPageAsync, page => bytes.Append(page?.Bytes ?? [])).ConfigureAwait(false);
            if (bytes.Hash == entry.Hash)
            {
                await takeAsync(entry, bytes).ConfigureAwait(false);
                whole.Add(entry);
            }
        }

        return new(record, whole);

        Task<SnapshotPageRecord?> ReadPageAsync(int number) =>
            _storage.ReadAsync<SnapshotPageRecord>(NameOfPage(number), cancellationToken);
    }

    /// <summary>
    /// Makes the snapshots that were read invalid. Of several silos that do this at once, one gets them all. It can be repeated.
    /// </summary>
    /// <returns>The new record, and the snapshots that are this silo's.</returns>
    public async Task<FoundSnapshots> ClaimAsync(FoundSnapshots read, CancellationToken cancellationToken)
    {
        var valid = read.Record.FindValid();

        // A stop that was cut short may have stored work, too. New work must not overtake it.
        var hasQueues = Array.Exists(read.Record.Entries, entry => entry.HasQueues);
        if (valid is [])
        {
            return hasQueues ? new(await ChangeAsync(NoteQueues, cancellationToken).ConfigureAwait(false), []) : read;
        }

        var damaged = valid.Except(read.Whole).ToArray();
        var record = await ChangeAsync(Claim, cancellationToken).ConfigureAwait(false);
        return record.TakenBy == Self ? new(record, read.Whole, damaged.Length) : new(record, []);

        SnapshotRecord Claim(SnapshotRecord stored) => !stored.Entries.Contains(valid[0]) ? stored : Take(stored);

        SnapshotRecord Take(SnapshotRecord stored) => NoteQueues(stored).WithValidity(false, _ => true) with
        {
            TakenBy = Self,
            LatestLoss = damaged.Select(entry => entry.StoredAt).Append(stored.LatestLoss).Max(),
        };

        SnapshotRecord NoteQueues(SnapshotRecord stored) => stored with { QueuesStoredUntil = hasQueues ? silo.Clock.Now + QueueTicks : 0 };
    }

    /// <summary>Deletes all snapshots. While this silo serves, each of them is either taken or out of date.</summary>
    public async Task DeleteAllAsync(CancellationToken cancellationToken)
    {
        // Once this silo stops, another one may write a new snapshot.
        using var serving = CancellationTokenSource.CreateLinkedTokenSource(silo.Draining, cancellationToken);
        var record = await ChangeAsync(Invalidate, serving.Token).ConfigureAwait(false);
        foreach (var entry in record.Entries)
        {
            await DeletePagesAsync(entry, serving.Token).ConfigureAwait(false);
            await ChangeAsync(stored => stored with { Entries = [.. stored.Entries.Where(other => !other.IsSameAs(entry))] }, serving.Token)
                .ConfigureAwait(false);
        }

        static SnapshotRecord Invalidate(SnapshotRecord stored) =>
            stored.FindValid() is [] ? stored : stored.WithValidity(false, _ => true);
    }

    private static IOException TooLate() => new("Other silos have gone on without this one.");

    /// <summary>Runs an operation on some pages at a time, and passes the results on in their order.</summary>
    private static async Task ForEachPageAsync(
        SnapshotEntry entry, Func<int, Task<SnapshotPageRecord?>> operation, Action<SnapshotPageRecord?>? take = null)
    {
        foreach (var numbers in entry.ListPages().Chunk(PagesAtOnce))
        {
            foreach (var page in await Task.WhenAll(numbers.Select(operation)).ConfigureAwait(false))
            {
                take?.Invoke(page);
            }
        }
    }

    private async Task DeletePagesAsync(SnapshotEntry entry, CancellationToken cancellationToken)
    {
        await ForEachPageAsync(entry, DeleteAsync).ConfigureAwait(false);

        Task<SnapshotPageRecord?> DeleteAsync(int number) =>
            _storage.ChangeAsync<SnapshotPageRecord>(NameOfPage(number), page => page?.Hash == entry.Hash ? null : page, cancellationToken);
    }

    // A server that runs alone can have the address of its predecessor.
    private bool IsEnded(SnapshotRecord record) => !silo.Options.IsAlone && record.Ended.Contains(Self);

    private SnapshotRecord Announce(SnapshotRecord record, SnapshotEntry entry)
    {
        if (IsEnded(record) || Array.Exists(record.Entries, entry.IsSameAs))
        {
            return record;
        }

        var firstFree = record.Entries.Max(other => (int?)other.FirstPage + other.Pages) ?? 0;
        return record with { Entries = [.. record.Entries, entry with { FirstPage = firstFree }] };
    }

    [LoggerMessage(1, LogLevel.Debug, "Writing a snapshot of {Bytes} bytes")]
    private static partial void LogWriting(ILogger log, long bytes);
}
