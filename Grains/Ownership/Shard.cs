using System.Diagnostics;

namespace Throttle.Grains.Ownership;

/// <summary>One shard, as this silo has it. This class makes every transition; docs/architecture.md has the protocol.
/// Safe for concurrent use.</summary>
/// <remarks>
/// A key gets an entry in a <see cref="BucketTable"/> only while the state admits it. Another silo opens the shard only after it has taken all
/// entries, so a call that finds an entry needs no further check.
/// </remarks>
internal sealed class Shard(int number, OwnedBuckets owned)
{
    // The order of locks is: this one, a bucket, and the one for adding.
    private readonly Lock _gate = new();
    private readonly Lock _adding = new();

    // The rows without room. While the shard is closed, they belong to its parcel, which has none of their keys.
    private readonly ShardOverflow _overflow = new(number, owned);

    private volatile ShardState _state;
    private volatile bool _hasKeys;

    // From the opening until all rows are in the parcel, whose seal then says the same.
    private volatile bool _isWhole;
    private volatile object? _claim;
    private volatile ShardParcel? _parcel;
    private long _pages;
    private long _lastMove;

    // The keys that have not joined the parcel yet; null unless another silo is taking the shard.
    private List<(BucketTable Table, string Key)>? _leaving;
    private TaskCompletionSource? _changed;

    public int Number => number;

    public ShardState State => _state;

    /// <summary>Whether a key may get an owner on this silo.</summary>
    public bool AdmitsKeys => _state == ShardState.Open;

    /// <summary>The id of this silo's opening; null if there is none. A silo with a claim refuses every other opening.</summary>
    public object? Claim => _claim;

    /// <summary>Whether this silo has no buckets of the shard, even if it has its seal.</summary>
    public bool IsEmpty => !_hasKeys && PackedCount == 0 && _parcel is null or { Items.Count: 0 };

    /// <summary>Whether this silo may have buckets of the shard.</summary>
    public bool HasBuckets => _hasKeys || PackedCount > 0 || _parcel is not null;

    /// <summary>The number of rows that are packed, because their rules have no room.</summary>
    public int PackedCount => _overflow.Count;

    /// <summary>Whether the next opening needs anything from this silo, if only the fact that the shard is empty.</summary>
    public bool IsHeld => _isWhole || HasBuckets;

    /// <summary>
    /// The instant in ticks at which the shard last lost buckets with their silo; 0 for never. It is known while the shard is open.
    /// </summary>
    public long LostAt { get; private set; }

    /// <summary>The rows in the parcel, and the packed ones.</summary>
    public ShardItem[] Parcel
    {
        get
        {
            if (_parcel is null && PackedCount == 0)
            {
                return [];
            }

            lock (_gate)
            {
                lock (_adding)
                {
                    return [.. _parcel?.Items ?? [], .. _overflow.Packs.SelectMany(pack => pack.Unpack(owned.Serializer))];
                }
            }
        }
    }

    /// <summary>
    /// Completes when the shard has opened, its last page is acknowledged, or its claim has ended. Read it before these facts.
    /// </summary>
    public Task Changed
    {
        get
        {
            lock (_gate)
            {
                return (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }
    }

    /// <summary>Whether buckets have left a table or the parcel after the move with this number. A search of the silo may have missed them.</summary>
    public bool HasMovedSince(long move)
    {
        lock (_gate)
        {
            return Volatile.Read(ref _lastMove) > move;
        }
    }

    /// <summary>Gives a key its first entry, if the state admits it, and the key has none. A packed key gets its own row instead.</summary>
    public bool TryAdd(BucketTable table, string key, OwnedBucket bucket)
    {
        lock (_adding)
        {
            if (!AdmitsKeys)
            {
                return false;
            }

            _hasKeys = true;
            if (PackedCount > 0 && _overflow.TryUnpack(table, key, out var isUnreadable))
            {
                LostAt = isUnreadable ? owned.Clock.Now : LostAt;
                Volatile.Write(ref _lastMove, owned.Shards.CountMove());
                return false;
            }

            return table.Entries.TryAdd(key, bucket);
        }
    }

    /// <summary>Drops the packed rows that have ended, unpacks those that have room by now, and packs those that have none.</summary>
    /// <param name="overfull">The tables whose rows may be packed.</param>
    /// <returns>The number of rows that were looked at.</returns>
    public int SweepPacked(BucketTable[] overfull)
    {
        lock (_gate)
        {
            lock (_adding)
            {
                if (!AdmitsKeys)
                {
                    return 0;
                }

                var items = TakePacksWithRoom();
                Place(items);
                var packed = _overflow.PackExcess(overfull);
                if (packed > 0)
                {
                    Volatile.Write(ref _lastMove, owned.Shards.CountMove());
                }

                return items.Count + packed;
            }
        }
    }

    /// <summary>Sets the state before the silo takes its first call.</summary>
    public void Start(ShardState state) => _state = state;

    /// <summary>Begins a claim, unless the shard is open or opening here.</summary>
    public bool TryBegin(object claim)
    {
        lock (_gate)
        {
            if (_claim is not null || _state == ShardState.Open)
            {
                return false;
            }

            _claim = claim;
            _parcel?.Recall();
            return true;
        }
    }

    /// <summary>Ends a claim. An open shard keeps answering until another silo takes it.</summary>
    public void End(object claim)
    {
        lock (_gate)
        {
            if (_claim == claim)
            {
                _claim = null;
                Signal();
            }
        }
    }

    /// <summary>Agrees to an opening on another silo.</summary>
    /// <returns>Whether the opener must take pages; null if this silo has a claim.</returns>
    public bool? Consent()
    {
        lock (_gate)
        {
            if (_claim is not null)
            {
                return null;
            }

            return IsHeld;
        }
    }

    /// <summary>Closes the shard for an opening on another silo, and returns its next page.</summary>
    /// <param name="acknowledged">The id of the page that the opener has received last, or <see cref="ShardPage.None"/>.</param>
    /// <param name="ending">Completes when it is worth asking again; null if that is not known.</param>
    /// <returns>Null if this silo has not consented, or if owners have not ended yet.</returns>
    public ShardPage? TryTakePage(long acknowledged, out Task? ending)
    {
        lock (_gate)
        {
            ending = null;
            if (_claim is not null)
            {
                return null;
            }

            ending = Drain();
            _lastMove = owned.Shards.CountMove();
            if (ending is not null)
            {
                return null;
            }

            // Without its seal, an empty shard would count as lost.
            var isAcknowledged = _parcel?.Acknowledge(acknowledged) ?? false;
            if (_parcel is { } parcel && (parcel.Items.Count > 0 || !isAcknowledged))
            {
                return parcel.NextPage(++_pages);
            }

            _parcel = null;
            Signal();
            return new(0, []);
        }
    }

    /// <summary>
    /// Puts rows into the parcel, unless the opening that has asked for them has ended. Another silo may have opened the shard since.
    /// </summary>
    public bool TryReceive(object? claim, ShardPage page)
    {
        lock (_gate)
        {
            if (_claim != claim)
            {
                return false;
            }

            if (page.Items.Length > 0)
            {
                UnpackIntoParcel();
            }

            _parcel ??= new();
            _parcel.Seal ??= page.Seal;
            Array.ForEach(page.Items, _parcel.Add);
            return true;
        }
    }

    /// <summary>Puts rows of a snapshot into the parcel, before any opening has begun to collect.</summary>
    /// <param name="page">The seal, and rows.</param>
    /// <param name="packs">Further rows, none of which a timer must wake.</param>
    public void Restore(ShardPage page, params PackedRows[] packs)
    {
        lock (_gate)
        {
            var mayRepeatKeys = HasBuckets;
            TryReceive(_claim, page);
            lock (_adding)
            {
                _overflow.Add(packs);
            }

            if (mayRepeatKeys)
            {
                UnpackIntoParcel();
            }
        }
    }

    /// <summary>Opens the shard, after every other host has given up its buckets.</summary>
    /// <param name="claim">The opening; null on a silo that runs alone.</param>
    /// <param name="latestLoss">The instant of the cluster's latest loss, which counts unless the shard has arrived whole.</param>
    /// <returns>The rows that have arrived and are not packed; null if the claim has ended.</returns>
    public IReadOnlyCollection<ShardItem>? TryOpen(object? claim, long latestLoss)
    {
        lock (_gate)
        {
            if (_claim != claim)
            {
                return null;
            }

            // Only on a silo that runs alone is a shard opened twice.
            if (_parcel is not null && _hasKeys)
            {
                UnpackIntoParcel();
            }

            if (!_isWhole)
            {
                // The clock may have been set back while no silo ran.
                LostAt = _parcel?.IsWholeWith(PackedCount) == true ? Math.Min(_parcel.Seal!.LostAt, owned.Clock.Now) : latestLoss;
                _isWhole = true;
            }

            // Packing the others again would keep the first calls after a start waiting.
            var items = Place([.. _parcel?.Items ?? [], .. TakePacksWithRoom()]);
            (_parcel, _leaving, _state) = (null, null, ShardState.Open);
            Signal();
            return items;
        }
    }

    /// <summary>Admits no further key.</summary>
    public void Close()
    {
        lock (_adding)
        {
            _state = ShardState.Closed;
        }
    }

    /// <summary>Gives all rows up as one page, for the silo's snapshot.</summary>
    /// <param name="keys">The shard's keys, found after <see cref="Close"/>.</param>
    public async Task<ShardPage> TakeAllAsync(List<(BucketTable Table, string Key)> keys)
    {
        while (true)
        {
            Task? ending;
            lock (_gate)
            {
                _leaving ??= OwnedBuckets.Sort(keys);
                ending = Drain();
                if (ending is null)
                {
                    var page = new ShardPage(0, [.. _parcel?.Items ?? []], _parcel?.Seal);
                    _parcel = null;
                    return page;
                }
            }

            await ending.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    private List<ShardItem> Place(IReadOnlyCollection<ShardItem> items)
    {
        if (items.Count == 0)
        {
            return [];
        }

        lock (_adding)
        {
            var placed = _overflow.Place(items, out var isAnyUnreadable);
            _hasKeys |= placed.Exists(item => owned.TableOf(item.Owner).Entries.Find(item.Key) is not null);
            LostAt = isAnyUnreadable ? owned.Clock.Now : LostAt;
            Volatile.Write(ref _lastMove, owned.Shards.CountMove());
            return placed;
        }
    }

    /// <summary>Removes the packs that have ended, or whose rules have room, and returns their rows.</summary>
    private List<ShardItem> TakePacksWithRoom()
    {
        lock (_adding)
        {
            return _overflow.Take(pack => pack.EndsAt <= owned.Clock.Now || owned.TableOf(pack.Owner).HasRoomForRow);
        }
    }

    private void UnpackIntoParcel()
    {
        if (PackedCount > 0)
        {
            lock (_adding)
            {
                _parcel ??= new();
                _overflow.Take(static _ => true).ForEach(_parcel.Add);
            }
        }
    }

    /// <summary>Moves all rows to the parcel, and asks all owners to leave a row.</summary>
    /// <returns>Completes when these owners have ended; null if there are none.</returns>
    private Task? Drain()
    {
        Close();
        _leaving ??= _hasKeys ? owned.KeysIn(number) : [];
        var (ending, now) = (new List<Task>(), owned.Clock.Now);
        _leaving.RemoveAll(entry => TryPack(entry.Table, entry.Key, now, ending));
        _hasKeys = _leaving.Count > 0;
        Debug.Assert(_hasKeys || owned.KeysIn(number).Count == 0, "A closed shard gets no new key.");
        if (_hasKeys)
        {
            return Task.WhenAll(ending);
        }

        UnpackIntoParcel();
        if (_isWhole)
        {
            _parcel ??= new();
            _parcel.Seal = new(_parcel.Items.Count, LostAt);
            _isWhole = false;
        }

        return null;
    }

    private bool TryPack(BucketTable table, string key, long now, List<Task> ending)
    {
        while (table.Entries.Find(key) is { } bucket)
        {
            if (!bucket.IsAsleep)
            {
                ending.Add(bucket.EvictAsync());
                return false;
            }

            lock (bucket)
            {
                if (table.TryReplace(key, bucket, null) && bucket.ToItem(table.Owner, key, now) is { } item)
                {
                    (_parcel ??= new()).Add(item);
                }
            }
        }

        return true;
    }

    private void Signal()
    {
        _changed?.SetResult();
        _changed = null;
    }
}
