using Orleans.Storage;

namespace Throttle.Grains.Storage;

/// <summary>
/// A list that only grows, and of which storage keeps the last part. The items are in a fixed number of records, which are used in turn, so
/// that adding an item writes only one record. Use it only on the grain's scheduler.
/// </summary>
/// <param name="storage">The grain storage.</param>
/// <param name="owner">The grain that owns the records.</param>
/// <param name="name">The name of the records; their number follows it.</param>
/// <param name="recordSize">The most items in a record.</param>
/// <param name="recordCount">The number of records, 2 or more. All but one of them are always full.</param>
internal sealed class StoredLog<TRecord, TItem>(IGrainStorage storage, GrainId owner, string name, int recordSize, int recordCount) : IDisposable
    where TRecord : class, ILogRecord<TItem>, new()
{
    private readonly SemaphoreSlim _turn = new(1);
    private readonly List<TItem> _unsaved = [];
    private RecordStore<TRecord>? _store;
    private TRecord _last = new();
    private long _added;
    private long _saved;

    /// <summary>Adds an item, which <see cref="SaveAsync"/> writes. If that fails, the next call of it tries again.</summary>
    public void Add(TItem item)
    {
        _unsaved.Add(item);
        _added++;
    }

    /// <summary>Completes when storage has all items that were added before. One write serves all callers that arrive during another one.</summary>
    /// <exception cref="InconsistentStateException">Another activation of the grain has written to the log.</exception>
    public async Task SaveAsync()
    {
        var added = _added;
        await _turn.WaitAsync();
        try
        {
            var store = await OpenAsync();
            while (_saved < added)
            {
                store = await SaveSomeAsync(store);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns saved items, the newest first.</summary>
    /// <param name="before">The result <c>Next</c> of the previous call; null to begin with the newest item.</param>
    /// <param name="limit">The most items to return, 1 or more.</param>
    /// <returns>The items, and the place at which to continue; null at the end.</returns>
    public async Task<(List<TItem> Items, long? Next)> ReadAsync(long? before, int limit)
    {
        await _turn.WaitAsync();
        try
        {
            await OpenAsync();
            var oldest = Math.Max(0, _last.First - ((recordCount - 1) * (long)recordSize));
            var end = Math.Min(before ?? long.MaxValue, _last.First + _last.Items.Length);
            var start = Math.Max(oldest, end - limit);
            return start < end ? await ReadAsync(start, end, start > oldest) : ([], null);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>Replaces each saved item, and writes the records in which one differs.</summary>
    public async Task RewriteAsync(Func<TItem, TItem> replace)
    {
        await SaveAsync();
        await _turn.WaitAsync();
        try
        {
            for (var number = 0; number < recordCount; number++)
            {
                var isLast = number == _last.First / recordSize % recordCount;
                var store = isLast ? _store! : StoreOf(number);
                if ((isLast ? _last : await store.ReadAsync()) is { } old && old.Items.Select(replace).ToArray() is var items && !Enumerable.SequenceEqual(items, old.Items))
                {
                    var record = new TRecord { First = old.First, Items = items, Stamp = Guid.NewGuid() };
                    await store.KnowAsync();
                    await store.WriteAsync(record);
                    _last = isLast ? record : _last;
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<(List<TItem> Items, long? Next)> ReadAsync(long start, long end, bool hasMore)
    {
        var first = start / recordSize;
        var records = await Task.WhenAll(Enumerable.Range(0, (int)(((end - 1) / recordSize) - first + 1)).Select(i => ReadRecordAsync(first + i)));
        var items = new List<TItem>((int)(end - start));
        for (var place = end - 1; place >= start; place--)
        {
            if (records[(place / recordSize) - first] is not { } record)
            {
                // Storage has lost this record, and nothing before it can be connected with the rest.
                return (items, null);
            }

            items.Add(record.Items[place - record.First]);
        }

        return (items, hasMore ? start : null);
    }

    private async Task<TRecord?> ReadRecordAsync(long number)
    {
        if (number * recordSize == _last.First)
        {
            return _last;
        }

        var record = await StoreOf(number).ReadAsync();
        return record?.First == number * recordSize && record.Items.Length == recordSize ? record : null;
    }

    /// <summary>Finds the last record when the log is first used.</summary>
    private async Task<RecordStore<TRecord>> OpenAsync()
    {
        if (_store is null)
        {
            var stores = Enumerable.Range(0, recordCount).Select(number => StoreOf(number)).ToArray();
            var records = await Task.WhenAll(stores.Select(store => store.ReadAsync()));
            var last = Enumerable.Range(0, recordCount).MaxBy(i => records[i]?.First ?? -1);
            (_store, _last) = (stores[last], records[last] ?? new());
        }

        return _store;
    }

    private async Task<RecordStore<TRecord>> SaveSomeAsync(RecordStore<TRecord> store)
    {
        var last = _last;
        if (last.Items.Length == recordSize)
        {
            last = new() { First = last.First + recordSize };
            store = StoreOf(last.First / recordSize);
        }

        var items = _unsaved.Take(recordSize - last.Items.Length).ToArray();
        await store.KnowAsync();
        var record = new TRecord { First = last.First, Items = [.. last.Items, .. items], Stamp = Guid.NewGuid() };
        await store.WriteAsync(record);
        (_store, _last) = (store, record);
        _unsaved.RemoveRange(0, items.Length);
        _saved += items.Length;
        return store;
    }

    private RecordStore<TRecord> StoreOf(long number) =>
        new(storage, $"{name}-{number % recordCount}", owner, (record, attempted) => record?.Stamp == attempted?.Stamp);
}
