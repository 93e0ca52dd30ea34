using Throttle.Core.Time;

namespace Throttle.Grains.Ownership;

/// <summary>
/// Places the rows that come to a shard: in their tables, or packed if their rule has no room. Use it under the shard's lock for adding.
/// </summary>
/// <remarks>
/// A key is packed or in its table, never both. Packed rows take almost no memory, so one silo can hold the rows of many.
/// </remarks>
internal sealed class ShardOverflow(int number, OwnedBuckets owned)
{
    private const int MostCompared = 8;

    private readonly List<PackedRows> _packs = [];
    private volatile int _count;

    /// <summary>The number of packed rows. It can be read without the lock.</summary>
    public int Count => _count;

    public PackedRows[] Packs => [.. _packs];

    public void Add(IEnumerable<PackedRows> packs)
    {
        foreach (var pack in packs)
        {
            _packs.Add(pack);
            _count += pack.Count;
            owned.Room.Memory.Add(pack.BytesInMemory);
        }
    }

    /// <summary>Removes the packs that pass a test, and returns their rows.</summary>
    public List<ShardItem> Take(Predicate<PackedRows> isMeant)
    {
        // Nothing is removed if a read fails.
        var meant = _packs.FindAll(isMeant);
        var items = meant.SelectMany(pack => pack.Unpack(owned.Serializer)).ToList();
        foreach (var pack in meant)
        {
            _packs.Remove(pack);
            _count -= pack.Count;
            owned.Room.Memory.Add(-pack.BytesInMemory);
            pack.Release();
        }

        return items;
    }

    /// <summary>Places rows. A key that has an entry keeps it.</summary>
    /// <param name="items">The rows.</param>
    /// <param name="isAnyUnreadable">Whether this version could not read one, so that it is lost.</param>
    /// <returns>The rows that are not packed.</returns>
    public List<ShardItem> Place(IEnumerable<ShardItem> items, out bool isAnyUnreadable)
    {
        var (placed, left, now) = (new List<ShardItem>(), new List<ShardItem>(), owned.Clock.Now);
        isAnyUnreadable = false;
        foreach (var item in items)
        {
            var row = owned.Reader.TryReadRow(item);
            isAnyUnreadable |= row is null;
            if (row is null || row.TryEnd(item.Owner, item.Key, now, isUrgent: false) || TryAddRow(item, row))
            {
                placed.Add(item);
            }
            else if (!row.TryEnd(item.Owner, item.Key, now, isUrgent: true) && row.ToItem(item.Owner, item.Key, now) is { } needed)
            {
                left.Add(needed);
            }
        }

        Pack(left);
        return placed;
    }

    /// <summary>Gives a packed key its row. If its rule has no room, another row of the shard is packed in its place.</summary>
    /// <param name="table">The table of the key.</param>
    /// <param name="key">The key.</param>
    /// <param name="isUnreadable">Whether this version could not read the row, so that it is lost.</param>
    /// <returns>Whether the key was packed.</returns>
    public bool TryUnpack(BucketTable table, string key, out bool isUnreadable)
    {
        isUnreadable = false;
        var others = Take(pack => pack.MayHave(table.Owner, key));
        var item = others.Find(other => other.Key == key);
        if (item is not null)
        {
            others.Remove(item);
            if (!table.HasRoomForRow && TryTakeQuietRow(table) is { } quiet)
            {
                others.Add(quiet);
            }

            var row = owned.Reader.TryReadRow(item);
            isUnreadable = row is null;
            if (row is not null)
            {
                table.AddRow(key, row);
            }
        }

        Pack(others);
        return item is not null;
    }

    /// <summary>Packs rows of tables for as long as these have room that belongs to other rules.</summary>
    /// <returns>The number of rows that were packed.</returns>
    public int PackExcess(BucketTable[] tables)
    {
        var items = new List<ShardItem>();
        foreach (var table in tables.Where(table => table.IsOverfull))
        {
            foreach (var (key, row) in QuietRowsOf(table).TakeWhile(_ => table.IsOverfull))
            {
                if (TryTake(table, key, row) is { } item)
                {
                    items.Add(item);
                }
            }
        }

        Pack(items);
        return items.Count;
    }

    private void Pack(List<ShardItem> items) => Add(PackedRows.Pack(items, owned.Serializer, owned.Spill));

    /// <summary>A row that a timer must wake gets its place in any case.</summary>
    private bool TryAddRow(ShardItem item, OwnedBucket row)
    {
        var table = owned.TableOf(item.Owner);
        if (!item.NeedsGrain && !table.HasRoomForRow && table.Entries.Find(item.Key) is null)
        {
            return false;
        }

        table.AddRow(item.Key, row);
        return true;
    }

    private IEnumerable<(string Key, BucketRow Row)> QuietRowsOf(BucketTable table) =>
        from key in table.Entries.KeysIn(number)
        let row = table.Entries.Find(key) as BucketRow
        where row is { WakeAt: Ticks.Never } && !Monitor.IsEntered(row)
        select (key, row);

    private ShardItem? TryTakeQuietRow(BucketTable table)
    {
        var (key, row) = QuietRowsOf(table).Take(MostCompared).OrderBy(entry => entry.Row.RepeatedAt).FirstOrDefault();
        return row is null ? null : TryTake(table, key, row);
    }

    private ShardItem? TryTake(BucketTable table, string key, BucketRow row)
    {
        // The lock of a bucket comes before that for adding, so this must not wait for it.
        if (!Monitor.TryEnter(row))
        {
            return null;
        }

        try
        {
            return table.TryReplace(key, row, null) ? row.ToItem(table.Owner, key, owned.Clock.Now) : null;
        }
        finally
        {
            Monitor.Exit(row);
        }
    }
}
