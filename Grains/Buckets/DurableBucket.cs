using System.Diagnostics;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>The bucket of a key, kept in line with its rule and its record. Use it only in a turn of the owner, unless a method says otherwise.</summary>
internal sealed class DurableBucket(BucketOwner owner) : IStoredBucket
{
    // One object for the whole activation, so that a write never overtakes the clearing of an earlier record. Null until it is needed.
    private BucketStorage? _storage;

    public Bucket? Bucket
    {
        get
        {
            Debug.Assert(owner.State != OwnerState.Direct || IsInTurn, "Direct calls may use the bucket outside a turn.");
            return field;
        }

        private set;
    }

    public long BucketVersion { get; private set; }

    public long OverridesAt { get; private set; }

    public BucketHome Home { get; private set; }

    /// <summary>The permits that the bucket had used when it began to need its record.</summary>
    public long UsedUnread { get; private set; }

    /// <summary>Whether the bucket was restored or moved, not created.</summary>
    public bool IsRestored { get; private set; }

    /// <inheritdoc cref="BucketFacts.PresumedAt"/>
    public long PresumedAt { get; private set; }

    /// <summary>The counts of other regions that the bucket was charged for; null for none.</summary>
    public HeardCounts? Heard { get; private set; }

    public bool IsInTurn => Monitor.IsEntered(owner.Direct);

    public bool MustRead => Home == BucketHome.MustRead;

    /// <summary>The bucket's storage; null if it is kept in memory only.</summary>
    public BucketStorage? Storage => Home == BucketHome.Storage ? _storage : null;

    /// <summary>Whether a write, which may read the bucket at any time, is under way.</summary>
    public bool IsWriting => _storage is { IsBusy: true };

    HeardCountWire[]? IStoredBucket.Heard => RegionShare.ToWire(Heard);

    bool IStoredBucket.IsInCluster => owner.Context.Owned.IsOpen;

    string? IStoredBucket.Plan => owner.HasJustArrived ? CallerText.PlanOf(Key.Followed.Caller) : Key.PlanName;

    bool IStoredBucket.IsStoreSwept => owner.Context.IsStoreSwept;

    bool IStoredBucket.IsBrief => owner.Tenancy.IsBrief;

    private KeyRule Key => owner.Key;

    private Presumptions Presumptions => owner.Context.Presumptions;

    /// <summary>Returns the storage of the key, whether the bucket is kept there or not.</summary>
    public BucketStorage OpenStorage() => _storage ??= new(owner.Context.Silo, owner.Activation.Id, this);

    /// <summary>Keeps the bucket in storage from now on.</summary>
    public BucketStorage MoveToStorage()
    {
        Home = BucketHome.Storage;
        OpenStorage().KeepRecord();
        return _storage!;
    }

    /// <summary>Clears the record, because the rule keeps the bucket in memory or was removed.</summary>
    public void DropRecord()
    {
        if (Storage is { } storage)
        {
            Home = BucketHome.Memory;
            storage.ClearAsync().Ignore();
        }
    }

    /// <summary>Begins with a bucket that storage does not have.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="home">Tells whether storage may hold a record of an earlier limit.</param>
    /// <param name="presumedAt">See <see cref="PresumedAt"/>.</param>
    public void BeginInMemory(Bucket bucket, BucketHome home, long presumedAt)
    {
        Bucket = bucket;
        BucketVersion = Key.Version;
        OverridesAt = Key.LastOverrideChange(owner.Now);
        Home = home;
        UsedUnread = 0;
        PresumedAt = presumedAt;
    }

    /// <summary>Begins with the result of a read.</summary>
    /// <param name="bucket">The record's bucket, or a new one.</param>
    /// <param name="record">The record; null if there is none.</param>
    /// <param name="isRestored">See <see cref="IsRestored"/>.</param>
    public void BeginFromStorage(Bucket bucket, BucketRecord? record, bool isRestored)
    {
        Bucket = bucket;
        BucketVersion = record?.RulesVersion ?? Key.Version;
        OverridesAt = record?.Followed.OverridesAt ?? Key.LastOverrideChange(owner.Now);
        Heard = RegionShare.FromWire(record?.Heard);
        IsRestored = isRestored;
    }

    /// <summary>Adds the balance and the quotas of the record to a bucket that <see cref="MustRead"/> it.</summary>
    /// <param name="earlier">The record's bucket; null if there is none.</param>
    /// <param name="followed">The changes that have applied to it.</param>
    /// <param name="now">The current instant in ticks.</param>
    public void Merge(Bucket? earlier, Followed followed, long now)
    {
        Home = BucketHome.Memory;
        if (earlier is not null)
        {
            var rule = Key.Rule ?? LimitBy.Unlimited("removed") with { OnChange = OnChange.KeepUse };
            earlier = Key.Replay(earlier, ref followed, now);
            if (KeyLimit.IsLasting(earlier, now))
            {
                EndPresumption(now);
            }

            MoveToStorage().Touch(now);
            KeyLimit.Merge(Bucket!, UsedUnread, (earlier, followed.Version), rule, Key.Marks, now);
        }

        Adapt(now);
    }

    /// <summary>Gives the bucket up, and returns all that <see cref="Restore"/> needs. The owner must have ended.</summary>
    public BucketSnapshot Capture(long now)
    {
        var bucket = Bucket!;
        var (set, rule, caller) = Key.Followed;
        var facts = new BucketFacts(owner.Context.Owned, bucket.Spec, BucketVersion, Home)
        {
            Set = set,
            Rule = Key.IsInline ? null : rule,
            Caller = caller,
            OverridesAt = OverridesAt,
            UsedUnread = UsedUnread,
            PresumedAt = PresumedAt,
            Record = Storage?.Describe(bucket, now),
            Heard = RegionShare.ToWire(Heard),
            Own = RegionShare.OwnCount(owner),
        };

        // A write that is under way still uses its bucket, and ids take far less room as bytes.
        // Most other rows end too soon to be worth packing.
        var isPacked = Storage is not null || bucket is { Ledger: not null, HasWaiting: false };
        Forget();
        return new(owner.Context.Owned.Share(facts), isPacked ? bucket.Pack() : bucket);
    }

    /// <summary>Continues exactly where the previous owner stopped. The next call applies the rules that it has missed.</summary>
    public void Restore(BucketSnapshot snapshot)
    {
        using var turn = owner.Enter();
        var facts = snapshot.Facts;
        Key.Followed = (facts.Set, Key.IsInline ? InlineCalls.RuleOf(owner, facts.Limit) : facts.Rule, facts.Caller);
        Bucket = snapshot.Unpack();
        BucketVersion = facts.RulesVersion;
        OverridesAt = facts.OverridesAt;
        Home = facts.Home;
        UsedUnread = facts.UsedUnread;
        PresumedAt = facts.PresumedAt;
        Heard = RegionShare.FromWire(facts.Heard);
        IsRestored = true;
        RegionShare.Adopt(owner, facts.Own, turn.Now);
        if (facts.Record is { } record)
        {
            MoveToStorage().Learn(record);
        }
    }

    /// <summary>Drops the state in memory.</summary>
    public void Forget()
    {
        Bucket = null;
        Heard = null;
        IsRestored = false;
        PresumedAt = 0;
        Home = Storage is null ? BucketHome.Memory : Home;
    }

    /// <summary>Returns the counts of other regions, for a new charge.</summary>
    public HeardCounts Listen() => Heard ??= new();

    /// <summary>Ends the presumption of a bucket that is full again, or was reset.</summary>
    public void CheckPresumption(long now)
    {
        if (PresumedAt > 0 && Bucket is { Resting: null } bucket && bucket.IsUnused(now))
        {
            PresumedAt = 0;
        }
    }

    /// <summary>
    /// Leaves an inline bucket no more than a new one would have under its new limit. The lost bucket may have had that limit.
    /// </summary>
    public void PresumeAgain(long now)
    {
        var lostAt = Presumptions.LossOf(owner.Tenancy.Shard);
        if (Storage is null && Presumptions.Create(Key.Rule!, lostAt, now) is { } presumed)
        {
            Bucket!.TakeUpTo(Bucket.Peek(0, now).Remaining - presumed.Peek(0, now).Remaining, now);
            PresumedAt = lostAt;
        }
    }

    /// <summary>Applies the edits, overrides and purges that the bucket has missed, and moves it into storage or out of it.</summary>
    public void Adapt(long now)
    {
        var changedAt = Key.LastOverrideChange(now);
        Key.FollowOverrides(now);
        if (Bucket is not { } bucket || Key.Rule is not { } rule)
        {
            return;
        }

        var (version, marks, before) = (BucketVersion, Key.Marks, bucket.Spec);
        FollowPresumption(rule, now);
        CheckForRecord(now);
        if (marks.PurgedAt > version)
        {
            Storage?.DisownChanges();
            UsedUnread = 0;
        }

        // An equal limit is replaced, too, so that all buckets of a rule share one object.
        Bucket = Key.IsInline ? InlineCalls.ChangeLimit(Key.Name.RuleId, bucket, rule, now) : CatchUp(bucket, changedAt, now);
        if (Math.Max(marks.PurgedAt, marks.BucketsSince) > version)
        {
            // The old record would be reset again at its next read, so new use needs a new write.
            Bucket.ReportStored(null);
            Storage?.Touch(now);
        }
        else if (Bucket.Spec != before && (Key.Plans is null || Key.PlanName is not null))
        {
            // The history of limits is not kept for ever. A conversion to a plan that is only guessed is not worth keeping.
            Storage?.Touch(now);
        }

        // A silo whose rules lag must not date the state back, or the same purge would hit it twice.
        BucketVersion = Math.Max(version, Key.Version);
        DropUnneededRecord();
        if (Storage is null && !MustRead && rule.IsPersisted())
        {
            MoveToStorage().Touch(now);
        }
    }

    /// <summary>Applies the starts and ends of overrides that the bucket has missed.</summary>
    public void FollowOverrides(long now)
    {
        if (Bucket is not null && Key.HasNewOverrides(OverridesAt, now))
        {
            Adapt(now);
        }
    }

    /// <summary>Gives the bucket the limit of the key's override or else the caller's plan, and the caller's billing cycle.</summary>
    public void FollowCaller(string? caller, long now)
    {
        var (_, before, lastCaller) = Key.Followed;
        Key.FollowCaller(caller, now);
        if (Bucket is not { } bucket)
        {
            return;
        }

        if (lastCaller != Key.Followed.Caller && Key.PlanNameOf(lastCaller) is { } plan && plan != Key.PlanName)
        {
            Storage?.Touch(now);
        }

        if (Key.Rule is { } rule && !ReferenceEquals(rule, before) && !ReferenceEquals(bucket.Spec, rule.Limit))
        {
            if (bucket.Spec == rule.Limit)
            {
                // The same numbers for another member of a group: nothing changes that must be stored.
                Bucket = bucket.ChangeTo(rule.Limit, rule.OnChange, now);
            }
            else
            {
                FollowPresumption(rule, now);
                CheckForRecord(now);
                Bucket = KeyLimit.Follow(bucket, rule.Limit, rule.OnChange, now, caller);
                Storage?.Touch(now);
            }

            // A bucket with an override can refill so slowly that it must be stored, unlike the other buckets of the rule.
            if (!ReferenceEquals(rule.Override, before!.Override))
            {
                Adapt(now);
            }
        }

        if (CallerText.HasCycle(caller))
        {
            KeyLimit.WithCycle(Bucket, caller, now);
        }
    }

    /// <summary>Makes the bucket read its record first, if it would continue or overwrite one that it has not seen.</summary>
    /// <param name="now">The current instant in ticks.</param>
    /// <param name="isWanted">Whether to read it even if the rule keeps its buckets in memory, or was removed.</param>
    public void CheckForRecord(long now, bool isWanted = false)
    {
        if (Home is not (BucketHome.Unread or BucketHome.MustRead))
        {
            return;
        }

        if (!isWanted && Key.Rule?.IsPersisted() != true && !Key.MayHaveRecord(now))
        {
            Home = BucketHome.Unread;
        }
        else if (!MustRead)
        {
            Home = BucketHome.MustRead;
            UsedUnread = KeyLimit.CountsUse(Bucket!.Spec) ? PresumedUse.CountRealUse(Bucket, PresumedAt, now) : 0;
        }
    }

    /// <summary>Waits until storage covers all grants so far. This needs no turn, and a failure takes nothing back.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public ValueTask<Failure?> EnsureStoredAsync() => ConfirmAsync(default(Grant));

    /// <summary>Waits until storage covers a grant that was made outside a transaction. This needs no turn.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async ValueTask<Failure?> ConfirmAsync(Grant grant, BucketWaiter? waiter = null)
    {
        ValueTask<Failure?> stored;
        using (owner.Enter())
        {
            stored = ConfirmAsync(Bucket is null ? null : [PendingChange.Of(Bucket, grant, waiter)], CancellationToken.None);
        }

        return await stored;
    }

    /// <summary>
    /// Waits until storage covers changes that were just made in memory, and then counts them for other regions. If the write fails, they are
    /// undone as far as possible. If the caller leaves first, or storage takes too long, its grants without an id are undone
    /// when the write has ended, whatever its result.
    /// </summary>
    /// <returns>The reason for a failure, or null.</returns>
    /// <exception cref="OperationCanceledException">The caller has left.</exception>
    public ValueTask<Failure?> ConfirmAsync(List<PendingChange>? changes, CancellationToken cancellationToken)
    {
        if (changes is not null && Storage?.RequestWriteFor(changes, Bucket!) is { } write)
        {
            return AwaitWriteAsync(write, changes, cancellationToken);
        }

        RegionShare.Count(owner, changes);
        return default;
    }

    /// <summary>Starts the write that a turn has requested. Call this after the turn.</summary>
    public void StartWrite() => _storage?.Start();

    bool IStoredBucket.MayHaveSecondOwnerAfter(long instant) => owner.Context.Losses.MayStillWriteAt(instant);

    void IStoredBucket.OnWriteEnded(List<PendingChange> changes, Failure? error)
    {
        using var turn = owner.Enter();
        foreach (var change in changes)
        {
            (change.IsStored, change.Failure) = (error is null, error);
        }

        Undo(error is null ? changes.FindAll(change => change.IsAbandoned) : changes, turn.Now);

        // A grant without an id is counted when its caller receives it.
        if (Key.Rule is { AcrossRegions: true })
        {
            RegionShare.Count(owner, changes.FindAll(error is null ? static change => !change.IsGrant : static change => change.Stays));
        }

        DropUnneededRecord();
    }

    void IStoredBucket.OnConflict()
    {
        if (Storage is not null)
        {
            owner.Forget();
            owner.Leave();
        }
    }

    private async ValueTask<Failure?> AwaitWriteAsync(Task<Failure?> write, List<PendingChange> changes, CancellationToken cancellationToken)
    {
        var (grants, isConfirmed) = (changes is [{ Granted: > 0 }] ? changes : changes.FindAll(change => change.Granted > 0), false);
        try
        {
            // The write before this one may have failed these changes, too.
            var error = await write.InTimeAsync(owner.Context.Silo, cancellationToken) ?? changes[0].Failure;
            isConfirmed = error is null;
            return error;
        }
        finally
        {
            using var turn = owner.Enter();
            if (isConfirmed)
            {
                RegionShare.Count(owner, grants);
            }
            else
            {
                grants.ForEach(grant => grant.IsAbandoned = true);
                Undo(grants.FindAll(grant => grant.IsStored), turn.Now);
            }
        }
    }

    /// <summary>Takes changes back, the newest first, so that reservations end exactly. If the record holds them, it is corrected at once.</summary>
    private void Undo(List<PendingChange> changes, long now)
    {
        if (changes.Count == 0 || Bucket is not { } bucket)
        {
            return;
        }

        foreach (var change in changes.Where(change => !change.IsPurged).Reverse())
        {
            change.Undo(bucket, now);
        }

        Storage?.Touch(now);
        if (changes[0].IsStored)
        {
            Storage?.FlushAsync().Ignore();
        }
    }

    private Bucket CatchUp(Bucket bucket, long changedAt, long now)
    {
        var followed = new Followed(BucketVersion, OverridesAt);
        if (PresumedAt > 0)
        {
            // Presumed use must not reach a quota that the key has had meanwhile.
            OverridesAt = changedAt;
        }
        else
        {
            bucket = Key.Replay(bucket, ref followed, now, upTo: changedAt);
            OverridesAt = followed.OverridesAt;
        }

        return KeyLimit.CatchUp(bucket, followed.Version, Key.Rule!, Key.Marks, now);
    }

    /// <summary>Call this before the bucket changes to the rule's limit, so that presumed use never reaches a quota or a record.</summary>
    private void FollowPresumption(Rule rule, long now)
    {
        if (!Presumptions.Holds(rule, PresumedAt))
        {
            EndPresumption(now);
        }
    }

    private void EndPresumption(long now)
    {
        if (PresumedAt > 0)
        {
            PresumedUse.Remove(Bucket!, PresumedAt, now);
            PresumedAt = 0;
        }
    }

    /// <summary>Leaves storage if the rule keeps its buckets in memory. A bucket stays there while a balance or a quota rests in it.</summary>
    private void DropUnneededRecord()
    {
        if (Storage is not null && Bucket is { IsBalance: false, Resting: null } && Key.Rule?.IsPersisted() == false)
        {
            DropRecord();
        }
    }
}
