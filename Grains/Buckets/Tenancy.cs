using Throttle.Core.Failures;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Buckets;

/// <summary>
/// The time in which an owner has its key's entry in the <see cref="BucketTable"/>. It begins by taking the key's row, if there is one, and may end
/// by leaving a row. Use it only on the owner's scheduler.
/// </summary>
internal sealed class Tenancy(BucketOwner owner)
{
    // Null if the grain's key names no bucket. Each call then says so.
    private BucketTable? _table;
    private LinkedListNode<BucketOwner>? _watched;
    private StoredRow? _taken;

    /// <summary>Whether the owner leaves after its first call, because the key is rare.</summary>
    public bool IsBrief { get; set; }

    /// <summary>The shard of the key; null for a queue, and if the grain's key names no bucket.</summary>
    public Shard? Shard { get; private set; }

    /// <summary>Whether the key stays on this silo without an activation.</summary>
    public bool MaySleep => Shard?.State == ShardState.Open;

    /// <summary>Whether the key's rule has so few rows that each stored bucket can have one.</summary>
    public bool HasFewRows => _table?.Asleep < Context.Silo.Options.FewActivations;

    /// <summary>The table of the key's rule; null if the grain's key names no bucket.</summary>
    public BucketTable? Table => _table;

    private BucketContext Context => owner.Context;

    private string Key => owner.Key.Name.Key;

    /// <summary>Takes the key for an activation that has started.</summary>
    /// <returns>The owner for the grain to use: this one, or the one that has the key already. Null if the shard does not admit the key.</returns>
    public BucketOwner? TryBegin()
    {
        if (!TryFindTable())
        {
            return owner;
        }

        // An earlier activation is still listed if Orleans has given up waiting for its end.
        OwnedBucket? previous;
        do
        {
            if (Shard?.AdmitsKeys == false)
            {
                return null;
            }

            previous = _table!.Entries.Find(Key);
            if (previous is DirectCalls { Activation: GrainlessCall call } && call.TryHandOver(owner.Activation) is { } adopted)
            {
                adopted.Tenancy.Watch(isBrief: false);
                return adopted;
            }
        }
        while (!TryTakeFrom(previous));

        // Queues have their own bound on memory.
        if (owner.Work is null)
        {
            var wasAsleep = previous is BucketRow;
            Watch(MaySleep && !(previous?.WakeAt <= owner.Now) && Context.Idle.ExpectsOneCall(owner.Activation.Id, wasAsleep));
        }

        return owner;
    }

    /// <summary>Takes the key for a <see cref="GrainlessCall"/>, unless it has an owner, or its shard is not open.</summary>
    public bool TryBeginWithoutGrain() =>
        IsBrief = TryFindTable() && MaySleep && _table!.Entries.Find(Key) is (null or { IsAsleep: true }) and var row && TryTakeFrom(row);

    /// <summary>Finds room for the bucket before it is loaded. Call it outside a turn.</summary>
    /// <returns>The reason why there is no room, or null.</returns>
    public Failure? FindRoom() => Context.Owned.FindRoom(_table!, owner.Direct, Context.Owned.Room.OfActivationWith(Key));

    /// <summary>Takes room for a bucket that exists already, even if there is none.</summary>
    public void TakeRoom() => _table!.Share.TryAdd(owner.Direct, Context.Owned.Room.OfActivationWith(Key), isForced: true);

    /// <summary>Frees the room of a bucket that is gone, which also removes it from lists.</summary>
    public void FreeRoom() => _table?.Vacate(owner.Direct);

    /// <summary>Gives the key up, after the owner's last write.</summary>
    public void End(LeaveReason reason)
    {
        if (_watched is not null)
        {
            Context.Idle.Remove(_watched);
        }

        var row = Shard is null ? null : CreateRow(reason, owner.Now);
        if (row is null)
        {
            _table?.TryReplace(Key, owner.Direct, null);
        }
        else
        {
            Leave(row);
        }
    }

    private bool TryFindTable()
    {
        if (BucketGrainKey.TryParse(owner.Activation.Id.Key.AsSpan()) is not var (ruleId, key))
        {
            return false;
        }

        // All owners of a rule share the text of its id.
        _table = Context.Owned.TableOf(ruleId, isQueue: owner.Work is not null);
        (owner.Key.Name, Shard) = ((_table.Owner, key), owner.Work is null ? Context.Owned.Shards.Of(ruleId, key) : null);
        return true;
    }

    private void Watch(bool isBrief)
    {
        (IsBrief, owner.Direct.BusyUntil) = (isBrief, owner.Now);
        _watched = Context.Idle.Add(owner);
    }

    private bool TryTakeFrom(OwnedBucket? previous)
    {
        if (previous is null)
        {
            return Shard?.TryAdd(_table!, Key, owner.Direct) ?? _table!.Entries.TryAdd(Key, owner.Direct);
        }

        if (!previous.IsAsleep)
        {
            return _table!.TryReplace(Key, previous, owner.Direct);
        }

        // The new entry has its room before it appears, so that no list or erasure misses the key.
        TakeRoom();
        lock (previous)
        {
            if (!_table!.TryReplace(Key, previous, owner.Direct))
            {
                FreeRoom();
                return false;
            }
        }

        if (previous is BucketRow row)
        {
            owner.Durable.Restore(row.Snapshot);
        }
        else
        {
            // The record counts even if the key's limit is now kept in memory.
            owner.Durable.MoveToStorage();
            _taken = (StoredRow)previous;
        }

        return true;
    }

    private OwnedBucket? CreateRow(LeaveReason reason, long now)
    {
        var durable = owner.Durable;
        if (_taken is not null && durable.Storage is { HasRead: false })
        {
            return _taken.Retried(now);
        }

        var departure = LeavePolicy.Decide(reason, owner, now);
        if (departure == Departure.Drop)
        {
            return null;
        }

        var bucket = durable.Bucket!;
        var kept = Math.Max(bucket.FreshAfter(now), TimeToKeep.IfFull(owner, now));
        var needsGrain = durable.Storage is not null && !Context.IsStoreSwept && kept != Ticks.Never;
        if (durable.Storage is not null)
        {
            var timeToKeep = TimeToKeep.Of(owner, now, bucket.Peek(0, now), isInUse: false);
            kept = Math.Min(kept, Math.Max(OwnedBucket.CollectionAge, timeToKeep));
        }

        if (departure == Departure.StoredRow)
        {
            return new StoredRow(bucket.Peek(0, now).Remaining, Ticks.Add(now, kept), needsGrain);
        }

        return CaptureRow(reason, Ticks.Add(now, kept), needsGrain, now);
    }

    private BucketRow CaptureRow(LeaveReason reason, long endsAt, bool needsGrain, long now)
    {
        var durable = owner.Durable;
        var mustWrite = durable.Storage?.IsExact(durable.Bucket!, now) == false;
        var idsDueAt = durable.Bucket!.Ids?.HalfDueAt() ?? Ticks.Never;
        var snapshot = durable.Capture(now);
        if (mustWrite || (snapshot.Facts.Own is not null && reason != LeaveReason.Left))
        {
            return new(snapshot, now, needsGrain: true);
        }

        // Otherwise a row that lasts for a month would keep the memory of its ids for as long.
        var outlastsIds = endsAt - idsDueAt > OwnedBucket.CollectionAge;
        return outlastsIds ? new(snapshot, idsDueAt, needsGrain: true) : new(snapshot, endsAt, needsGrain);
    }

    private void Leave(OwnedBucket row)
    {
        lock (row)
        {
            _table!.Share.TryAdd(row, Context.Owned.Room.OfRowWith(Key), isForced: true);
            if (!_table.Entries.TryUpdate(Key, row, owner.Direct))
            {
                _table.Vacate(row);
            }
        }

        FreeRoom();
    }
}
