using Throttle.Core.Buckets;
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
            var wasAsleep = previous is SleepingBucket or MovedRow;
            Watch(MaySleep && !(previous?.WakeAt <= owner.Now) && Context.Idle.ExpectsOneCall(owner.Activation.Id, wasAsleep));
        }

        return owner;
    }

    /// <summary>Takes the key for a <see cref="GrainlessCall"/>, unless it has an owner, or its shard is not open.</summary>
    public bool TryBeginWithoutGrain() =>
        IsBrief = TryFindTable() && MaySleep && _table!.Entries.Find(Key) is (null or { IsAsleep: true }) and var row && TryTakeFrom(row);

    /// <summary>Finds room for the bucket before it is loaded. Call it outside a turn.</summary>
    /// <returns>The reason why there is no room, or null.</returns>
    public Failure? FindRoom() => Context.Owned.FindRoom(_table!, owner.Direct);

    /// <summary>Takes room for a bucket that exists already, even if there is none.</summary>
    public void TakeRoom() => _table!.Share.TryAdd(owner.Direct, BucketRoom.OfActivation, isForced: true);

    /// <summary>Frees the room of a bucket that is gone, which also removes it from lists.</summary>
    public void FreeRoom() => _table?.Vacate(owner.Direct);

    /// <summary>Gives the key up, after the owner's last write.</summary>
    /// <param name="isIdle">Whether the owner has left by itself, so that a row keeps what it would have kept.</param>
    /// <param name="mustKeep">Whether a row must keep the whole state, because the owner had to end.</param>
    public void End(bool isIdle, bool mustKeep)
    {
        if (_watched is not null)
        {
            Context.Idle.Remove(_watched);
        }

        var row = _taken is not null && owner.Durable.Storage is { HasRead: false } ? _taken.Retried(owner.Now)
            : isIdle && owner.Work is null ? CreateRow(owner.Now)
            : mustKeep ? CreateMovedRow(owner.Now)
            : null;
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

        if (previous is SleepingBucket row)
        {
            WakeFrom(row);
        }
        else if (previous is MovedRow moved)
        {
            BucketLoader.Arrive(owner, moved.Bucket);
        }
        else
        {
            // The record counts even if the key's limit is now kept in memory.
            owner.Durable.MoveToStorage();
            _taken = (StoredRow)previous;
        }

        return true;
    }

    /// <summary>Continues exactly where the previous owner stopped. The next call applies the rules that it has missed.</summary>
    private void WakeFrom(SleepingBucket row)
    {
        using var turn = owner.Enter();
        var (durable, terms) = (owner.Durable, row.Terms);
        owner.Key.Followed = (terms.Set, owner.Key.IsInline ? InlineCalls.RuleOf(owner, terms.Limit) : terms.Rule, terms.Caller);
        (durable.BucketVersion, durable.Home, durable.UsedUnread, durable.IsPresumed) = terms.Facts;
        (durable.Bucket, durable.Arrived) = (row.Unpack(), null);
    }

    /// <summary>Looks at the bucket again, because a call filter can delay a call until the owner has decided to leave.</summary>
    private OwnedBucket? CreateRow(long now)
    {
        if (owner.Durable is not { Bucket: { } bucket } durable || (bucket.IsFresh(now) && !(MaySleep && durable.Storage is null && owner.Direct.HasPlan)))
        {
            return null;
        }

        if (durable.Storage is not null)
        {
            return owner.Direct.Room > 0 ? CreateStoredRow(bucket, now) : null;
        }

        var (set, rule, caller) = owner.Key.Followed;
        var facts = (durable.BucketVersion, durable.Home, durable.UsedUnread, durable.IsPresumed);
        durable.Forget();
        return new SleepingBucket(Context.Share(new(Context, set, owner.Key.IsInline ? null : rule, caller, bucket.Spec, facts)), bucket, now);
    }

    /// <summary>Beyond the first keys of a rule, most stored buckets need no row. Their next owner reads the record if the rule is persisted.</summary>
    private StoredRow? CreateStoredRow(Bucket bucket, long now)
    {
        var level = bucket.Peek(0, now);
        if (!owner.Direct.IsSpent(level) && Context.IsStoreSwept && !owner.Key.IsInline && _table!.Asleep >= Context.Silo.Options.FewActivations)
        {
            return null;
        }

        var fullAfter = bucket.FreshAfter(now);
        var kept = Math.Min(fullAfter, Math.Max(OwnedBucket.CollectionAge, owner.Durable.TimeToKeep(now, level, isInUse: false)));
        return new(level.Remaining, Ticks.Add(now, kept), needsGrain: !Context.IsStoreSwept && fullAfter != Ticks.Never);
    }

    private MovedRow? CreateMovedRow(long now)
    {
        if (owner.Durable.Arrived is { } unused)
        {
            return new(unused, remaining: 0, now, needsGrain: true);
        }

        if (owner.Durable is not { Bucket: { } bucket } durable || bucket.IsFresh(now))
        {
            return null;
        }

        var (moved, level) = (BucketLoader.Pack(owner)!, bucket.Peek(0, now));
        var (isExact, fullAfter) = (durable.Storage?.IsExact(bucket, now) != false, moved.ResetAfterTicks);
        var kept = durable.Storage is null ? fullAfter : Math.Min(fullAfter, durable.TimeToKeep(now, level, isInUse: false));
        var needsGrain = durable.Storage is not null && !Context.IsStoreSwept && fullAfter != Ticks.Never;

        // The row must have the only copy.
        durable.Forget();
        return moved.Own is not null || !isExact
            ? new(moved, level.Remaining, now, needsGrain: true)
            : new(moved, level.Remaining, Ticks.Add(now, kept), needsGrain);
    }

    private void Leave(OwnedBucket row)
    {
        lock (row)
        {
            _table!.Share.TryAdd(row, Context.Owned.Room.OfRowWith(Key, row.StateBytes), isForced: true);
            if (!_table.Entries.TryUpdate(Key, row, owner.Direct))
            {
                _table.Vacate(row);
            }
        }

        FreeRoom();
    }
}
