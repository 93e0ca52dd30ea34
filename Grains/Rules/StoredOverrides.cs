using Orleans.Storage;
using Throttle.Client.Rules;
using Throttle.Core.Engine;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Rules;

/// <summary>
/// The cluster's overrides, in memory and in storage. There can be 100,000, so they are in many records, and a change writes and spreads only
/// one of them. Use it only on the grain's scheduler.
/// </summary>
internal sealed class StoredOverrides(IGrainStorage storage, GrainId owner) : IDisposable
{
    public const int PageCount = 128;

    // An answer with all overrides would be 20 MB long.
    private const int MaxInAnswer = 10_000;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly RecordStore<OverrideRecord>[] _stores = [.. Enumerable.Range(0, PageCount).Select(number => StoreOf(storage, owner, number))];

    // Null until they are read, and after a failed write.
    private OverridePageWire[]? _pages;

    /// <summary>Spares the reads of a storage that is known to be empty.</summary>
    public void BeginEmpty()
    {
        Array.ForEach(_stores, store => store.Learn(etag: null, hasRecord: false));
        _pages = [.. Enumerable.Range(0, PageCount).Select(number => new OverridePageWire(number, 0, []))];
    }

    /// <summary>Returns the latest version; 0 if there never were any overrides.</summary>
    public async ValueTask<long> GetVersionAsync() => (_pages ?? await InTurnAsync(OpenAsync)).Max(page => page.Version);

    /// <summary>Returns pages that changed after a version.</summary>
    public async ValueTask<OverridePagesWire> GetAsync(long after)
    {
        var pages = _pages ?? await InTurnAsync(OpenAsync);
        var (newer, count) = (new List<OverridePageWire>(), 0);
        foreach (var page in pages.Where(page => page.Version > after).OrderBy(page => page.Version).TakeWhile(_ => count < MaxInAnswer))
        {
            newer.Add(page);
            count += page.Overrides.Length;
        }

        return new(pages.Max(page => page.Version), [.. newer]);
    }

    /// <summary>Stores an override, or removes it if the value is null. Stored plans beneath it stay.</summary>
    /// <remarks>A rule that is not stored itself needs a mark that the override may leave a record; see <see cref="LeftRecords"/>.</remarks>
    /// <returns>The override before, or null.</returns>
    public Task<OverrideWire?> SetAsync(string rule, string key, OverrideWire? value, bool isMarked, long now) => InTurnAsync(async () =>
    {
        var pages = await OpenAsync();
        var old = pages[StableHash.ComputeHash($"{rule}/{key}") % PageCount];
        var stored = Array.Find(old.Overrides, one => one.Rule == rule && one.Key == key);
        var before = stored?.ToOverride().At(now);
        if (before is not null || value is not null)
        {
            var next = value is null ? before?.Beneath() : value.ToOverride().Over(before, now);
            var kept = old.Overrides.Where(one => !ReferenceEquals(one, stored) && one.ToOverride().At(now).IsInForce(now)).ToArray();
            var all = next is null ? kept : [.. kept, OverrideWire.From(next) with { SetAt = now }];
            await WriteAsync(pages, new(old.Number, pages.Max(page => page.Version) + 1, all)
            {
                StoredUntil = isMarked ? LeftRecords.After(old.StoredUntil, before, next, now) : old.StoredUntil,

                // An older silo could not erase a customer from these.
                Past = PastAfter(old.Past, old.Overrides.Except(kept), now),
            });
        }

        return before is null ? null : OverrideWire.From(before);
    });

    /// <summary>Removes the earlier overrides of a customer.</summary>
    public Task<bool> ErasePastAsync(CustomerKeys customer) => InTurnAsync(async () =>
    {
        var pages = await OpenAsync();
        foreach (var old in pages)
        {
            var kept = old.Past?.Where(one => !customer.HasPattern(one.Rule, one.Key)).ToArray();
            if (kept?.Length < old.Past?.Length)
            {
                await WriteAsync(pages, old with { Version = pages.Max(page => page.Version) + 1, Past = kept });
            }
        }

        return true;
    });

    /// <summary>Takes over pages that a node still knows after storage has lost them.</summary>
    public Task<bool> OfferAsync(OverridePageWire[] offered) => InTurnAsync(async () =>
    {
        var pages = await OpenAsync();
        foreach (var page in offered.Where(page => page.Version > pages[page.Number].Version))
        {
            await WriteAsync(pages, page);
        }

        return true;
    });

    /// <summary>Stores the pages again that storage has lost.</summary>
    /// <returns>Whether it had lost any.</returns>
    public Task<bool> WriteBackAsync() => InTurnAsync(async () =>
    {
        // A store loses its latest writes first. So the newest page tells of any loss, provided that it is written back last.
        OverridePageWire[] pages = [.. (_pages ?? []).Where(page => page.Version > 0).OrderBy(page => page.Version)];
        if (pages.Length == 0 || await FindLostAsync(pages[^1]) is null)
        {
            return false;
        }

        foreach (var page in pages)
        {
            if (await FindLostAsync(page) is { } store)
            {
                await store.WriteAsync(new() { Page = page });
                _stores[page.Number] = store;
            }
        }

        return true;
    });

    public void Dispose() => _turn.Dispose();

    /// <summary>Returns the earlier overrides of a page after some have left it. Their authors and reasons are not kept.</summary>
    private static OverrideWire[]? PastAfter(OverrideWire[]? past, IEnumerable<OverrideWire> gone, long now)
    {
        var all = past?.Where(one => one.RemovedAt > now - PastLimits.KeptTicks).ToList() ?? [];
        foreach (var ended in gone.SelectMany(one => one.ToDated().TracesAfter(now)))
        {
            var bare = OverrideWire.From(ended.Value with { Note = EditNote.Program });
            all.Add(bare with { SetAt = ended.SetAt, RemovedAt = now });
        }

        var kept = all.GroupBy(one => (one.Rule, one.Key)).SelectMany(ofKey => ofKey.TakeLast(PastLimits.MostKept));
        return all.Count == 0 ? null : [.. kept.OrderBy(one => one.RemovedAt).TakeLast(KeyOverrides.MaxCount / PageCount)];
    }

    private static RecordStore<OverrideRecord> StoreOf(IGrainStorage storage, GrainId owner, int number) =>
        new(storage, $"overrides-{number}", owner, (record, attempted) => record?.Page?.Version == attempted?.Page?.Version);

    /// <summary>Returns the record of a page if it is older than the page; otherwise null.</summary>
    private async Task<RecordStore<OverrideRecord>?> FindLostAsync(OverridePageWire page)
    {
        var store = StoreOf(storage, owner, page.Number);
        return (await store.ReadAsync())?.Page?.Version >= page.Version ? null : store;
    }

    private async Task<T> InTurnAsync<T>(Func<Task<T>> run)
    {
        await _turn.WaitAsync();
        try
        {
            return await run();
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<OverridePageWire[]> OpenAsync()
    {
        if (_pages is null)
        {
            using var upkeep = ThrottleTraces.StartUpkeep();
            var records = await Task.WhenAll(_stores.Select(store => store.ReadAsync()));
            _pages = [.. records.Select((record, number) => record?.Page ?? new OverridePageWire(number, 0, []))];
        }

        return _pages;
    }

    private async Task WriteAsync(OverridePageWire[] pages, OverridePageWire page)
    {
        var store = _stores[page.Number];
        try
        {
            await store.KnowAsync();
            await store.WriteAsync(new() { Page = page });
            pages[page.Number] = page;
        }
        catch (Exception)
        {
            // Storage may hold the page in spite of the failure, so the next call reads it.
            _pages = null;
            throw;
        }
    }
}
