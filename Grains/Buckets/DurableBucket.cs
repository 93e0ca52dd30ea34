using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Keeps a bucket beyond the end of its activation. The bucket is new, restored from storage, or received from another silo. It is adapted
/// when its rule changes, and stored if its rule requires it.
/// </summary>
internal sealed partial class DurableBucket(BucketGrain grain) : IStoredBucket
{
    // Silos agree on the time more exactly than this.
    private const long LeastSetBack = Ticks.PerSecond;

    private Task<Failure?>? _making;
    private MovedBucket? _arrived;
    private BucketStorage? _dropped;

    /// <summary>The bucket's storage; null if its rule keeps it in memory.</summary>
    public BucketStorage? Storage { get; private set; }

    /// <summary>Whether another silo has handed the bucket over, and nobody has used it here yet.</summary>
    public bool HasArrived => _arrived is not null;

    /// <summary>Whether the bucket was restored or moved, not created.</summary>
    public bool IsRestored { get; private set; }

    /// <summary>Whether the last preparation that failed has found a record that cannot be read, unlike a store that does not answer.</summary>
    public bool IsDamaged { get; private set; }

    bool IStoredBucket.IsInCluster => grain.Context.Owned.IsOpen;

    long IStoredBucket.BucketVersion => grain.Binding.BucketVersion;

    HeardCountWire[]? IStoredBucket.Heard => grain.Region.Heard;

    /// <summary>Whether storage covers the permits that the bucket has granted. Always true for a bucket in memory.</summary>
    public bool IsDurable(long now) => Storage is null || Storage.IsDurable(Bucket!, now);

    /// <summary>Whether granted permits need <see cref="ConfirmAsync"/>. Most need neither a write nor a count.</summary>
    public bool MustConfirm(long now) => !IsDurable(now) || grain.Rule is { AcrossRegions: true };

    /// <summary>
    /// Completes changes that were just made in memory: it stores them, undoes them if that fails, and counts them for other regions. Every call
    /// that changes the bucket is answered after this.
    /// </summary>
    /// <returns>The reason for a failure, or null.</returns>
    public async ValueTask<Failure?> ConfirmAsync(List<PendingChange> changes, CancellationToken cancellationToken)
    {
        var (now, error) = (grain.Now, (Failure?)null);
        if (Storage is { } storage && storage.Cover(changes, Bucket!, now) is { } write)
        {
            storage.Start();
            error = await AwaitAsync(write, changes, cancellationToken);
            DropUnneededRecord();
            grain.Arm();
        }
        else
        {
            Count(changes);
        }

        grain.Lend();
        return error;
    }

    private async Task<Failure?> AwaitAsync(Task<Failure?> write, List<PendingChange> changes, CancellationToken cancellationToken)
    {
        var (takes, isConfirmed) = (changes.FindAll(change => change.IsPlain), false);
        try
        {
            var error = await write.InTimeAsync(grain.Context.Silo, cancellationToken) ?? changes[0].Failure;
            isConfirmed = error is null;
            return error;
        }
        finally
        {
            if (isConfirmed)
            {
                Count(takes);
            }
            else
            {
                takes.ForEach(take => take.IsAbandoned = true);
                UndoAbandoned(takes);
            }
        }
    }

    void IStoredBucket.OnWritten(List<PendingChange> changes, Failure? error)
    {
        changes.ForEach(change => (change.IsStored, change.Failure) = (error is null, error));
        if (error is null)
        {
            UndoAbandoned(changes);
        }
        else
        {
            Undo(changes);
        }

        Count(changes.Where(change => error is null ? !change.IsPlain : change.Stays));
        grain.Arm();
    }

    /// <summary>Takes back changes that storage holds although their callers have left, and corrects the record.</summary>
    private void UndoAbandoned(List<PendingChange> changes)
    {
        if (changes.FindAll(change => change is { IsStored: true, IsAbandoned: true }) is { Count: > 0 } abandoned && Bucket is not null)
        {
            Undo(abandoned);
            Storage?.FlushAsync().Ignore();
        }
    }

    private void Undo(List<PendingChange> changes)
    {
        if (Bucket is { } bucket)
        {
            // The newest first, so that reservations are taken back exactly.
            foreach (var change in changes.Where(change => !change.IsPurged).Reverse())
            {
                change.Undo(bucket, grain.Now);
            }

            Storage?.Touch(grain.Now);
        }
    }

    private void Count(IEnumerable<PendingChange> changes)
    {
        if (grain.Rule is { AcrossRegions: true } rule && Bucket is { } bucket)
        {
            foreach (var change in changes)
            {
                grain.Region.CountReturned(rule, bucket, -change.Taken, grain.Now);
            }
        }
    }

    /// <summary>Waits until storage covers the granted permits.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> EnsureDurableAsync() =>
        IsDurable(grain.Now) ? Task.FromResult<Failure?>(null) : ConfirmAsync([PendingChange.Of(Bucket!, default)], CancellationToken.None).AsTask();

    /// <summary>Writes the exact state, if the bucket is stored.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    private Task<Failure?> StoreAsync() =>
        Storage is null ? Task.FromResult<Failure?>(null) : Storage.FlushAsync().InTimeAsync(grain.Context.Silo, CancellationToken.None);

    /// <summary>Writes the exact state in the background. After a failure, the record stays unchanged until the next attempt.</summary>
    public async Task FlushAsync()
    {
        if (Storage is { } storage && await storage.FlushAsync() is not null)
        {
            grain.DelayDeactivation(grain.Now, grain.Context.Silo.Options.FlushInterval.Ticks);
        }

        grain.Arm();
        grain.Lend();
    }

    /// <summary>Prepares the bucket for its rule. Only one preparation runs at a time. Other callers wait for it, and then check again.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public Task<Failure?> MakeAsync(Func<Task> make)
    {
        if (_making is { } underWay)
        {
            return underWay;
        }

        var making = TryAsync(make);
        _making = making.IsCompleted ? null : making;
        return making;
    }

    /// <summary>Loads or creates the bucket. The rules may change in the meantime, so the caller must check them again.</summary>
    public async Task FindAsync(LimiterSpec limit, bool isPersisted)
    {
        if (Bucket is null && _arrived is { } arrived)
        {
            _arrived = null;
            Bucket = Unpack(arrived, limit, isPersisted || arrived.IsPersisted);
            IsRestored = Bucket is not null;
        }

        if (Bucket is null && (isPersisted || Storage is not null))
        {
            var storage = Storage ?? OpenStorage();
            var record = await storage.ReadAsync();
            var stored = await storage.RestoreAsync(record, limit);
            (IsRestored, _isUnread) = (stored is not null, false);
            grain.Region.Restore(record?.Heard);
            grain.Binding.BucketVersion = record?.RulesVersion ?? grain.Binding.Version;
            Bucket = stored is null ? Bucket.Create(limit, grain.Now) : SinceWritten(stored, record!.WrittenAt);
        }

        if (Bucket is null)
        {
            await grain.Context.Losses.CatchUpAsync(grain.GrainContext.Address.MembershipVersion);
            (Bucket, grain.Binding.BucketVersion) = (CreateAfterLosses(limit), grain.Binding.Version);

            // The record is exact, so permits that are only presumed to be used must not count in it.
            (_isUnread, _usedUnread) = (true, grain.Binding.MayHaveRecord ? 0 : -1);
        }

        if (MustRead)
        {
            await MergeRecordAsync(limit);
        }

        var now = grain.Now;
        if (Bucket?.IsFresh(now) == false)
        {
            grain.DelayDeactivationWhileOwing(now, Bucket.FreshAfter(now));
        }
    }

    /// <summary>
    /// Returns the limit that the bucket had before this activation; null if there was none. Do not call this while the bucket is being prepared.
    /// </summary>
    public async Task<LimiterSpec?> FindLimitAsync() =>
        _arrived is { } arrived ? arrived.Limit.ToSpec() : (await new BucketStorage(grain.Context.Silo, grain.GrainId, this).ReadAsync())?.Limit?.ToSpec();

    /// <summary>Creates a bucket that came from another silo and was not used here yet, so that it can be stored or moved again.</summary>
    public async Task UnpackAsync()
    {
        if (Bucket is null && _arrived is { } arrived)
        {
            await MakeAsync(() => FindAsync(arrived.Limit.ToSpec(), arrived.IsPersisted)).InTimeAsync(grain.Context.Silo, CancellationToken.None);
        }
    }

    /// <summary>Writes the exact state to storage, or clears the record if the bucket is full.</summary>
    public async Task SettleAsync()
    {
        await UnpackAsync();
        if (Bucket is not null && await StoreAsync() is { } error)
        {
            LogUnflushed(grain.Context.Silo.Log, grain.GrainId, error);
        }
        else if (Storage?.Deleting is { IsCompleted: false } deleting)
        {
            await DeletedAsync(deleting).InTimeAsync(grain.Context.Silo, CancellationToken.None);
        }

        static async Task<Failure?> DeletedAsync(Task deleting)
        {
            await deleting;
            return null;
        }
    }

    /// <summary>Returns the state to move to another silo; null if there is none.</summary>
    public MovedBucket? Pack()
    {
        if (Bucket is not { } bucket)
        {
            return null;
        }

        var (state, whole) = BucketStorage.ForEverySilo(grain.Context.Silo.Format, bucket);
        var moved = new MovedBucket
        {
            Limit = LimitWire.From(bucket.Spec),
            State = state,
            WholeState = whole,
            ResetAfterTicks = bucket.FreshAfter(grain.Now),
            Heard = grain.Region.Heard,
            Own = grain.Region.Own,
            IsPresumed = grain.Region.IsPresumed,
            RulesVersion = grain.Binding.BucketVersion,
            IsStored = IsDurable(grain.Now),
        };
        return Storage?.Describe(moved) ?? moved;
    }

    /// <summary>Receives a bucket from another silo. Its rule is not known yet.</summary>
    public void Arrive(MovedBucket moved)
    {
        _arrived = moved;
        grain.Region.Adopt(moved);
        var mayLeave = grain.Context.IsStoreSwept && grain is TokenBucketGrain && CanLeave(null, grain.Now);
        grain.DelayDeactivation(grain.Now, mayLeave ? ActivationHold.OfStored : moved.ResetAfterTicks);
    }

    /// <summary>Drops the state in memory.</summary>
    public void Forget()
    {
        (Bucket, IsRestored, _usedUnread) = (null, false, -1);
        grain.Region.Forget();
    }

    /// <summary>Clears the record, because the rule keeps the bucket in memory or was removed.</summary>
    public void DropRecord()
    {
        if (Storage is { } storage)
        {
            storage.ClearAsync().Ignore();
            (_dropped, Storage) = (storage, null);
        }
    }

    /// <summary>
    /// Keeps the bucket in storage from now on, because its rule requires it. If the bucket was stored before, it uses the same object again.
    /// This object runs one operation at a time. A new one could write while the old record is still being cleared.
    /// </summary>
    private BucketStorage OpenStorage()
    {
        (var storage, _dropped) = (_dropped ?? new(grain.Context.Silo, grain.GrainId, this), null);
        storage.KeepRecord();
        return Storage = storage;
    }

    void IStoredBucket.OnConflict()
    {
        if (Storage is not null)
        {
            grain.Lose();
        }
    }

    /// <summary>Continues a bucket whose record may come from the future, because the clock was set back while all silos were stopped.</summary>
    private Bucket SinceWritten(Bucket stored, long writtenAt)
    {
        var now = grain.Now;
        if (writtenAt - now < LeastSetBack)
        {
            return stored;
        }

        IsRestored = false;
        return ClockSetBack.Continue(stored, writtenAt, now);
    }

    private async Task<Failure?> TryAsync(Func<Task> make)
    {
        try
        {
            await make();
            return null;
        }
        catch (Exception e)
        {
            IsDamaged = e is DamagedRecordException or FormatException or ArgumentOutOfRangeException;
            return grain.Context.Silo.Failures.Tell(FailureReason.Storage, grain.GrainId.ToString(), e);
        }
        finally
        {
            _making = null;
        }
    }

    private Bucket? Unpack(MovedBucket arrived, LimiterSpec limit, bool isPersisted)
    {
        _isUnread = !arrived.IsPersisted;
        if (arrived.IsPersisted)
        {
            Storage = new(grain.Context.Silo, grain.GrainId, this);
            Storage.Learn(arrived);
        }

        try
        {
            var bucket = BucketStorage.Restore(arrived.Limit, limit, arrived.WholeState ?? arrived.State);
            if (!arrived.IsStored)
            {
                bucket.ReportStored(null);
                Storage?.Touch(grain.Now);
            }

            grain.Region.Restore(arrived.Heard);
            grain.Region.IsPresumed = arrived.IsPresumed;
            grain.Binding.BucketVersion = arrived.RulesVersion;
            return bucket;
        }
        catch (Exception e) when (e is FormatException or ArgumentOutOfRangeException)
        {
            LogUnreadable(grain.Context.Silo.Log, e, grain.GrainId);
            return isPersisted ? null : Bucket.CreateSpent(limit, grain.Now);
        }
    }

    /// <summary>
    /// Creates a bucket that no silo has handed over. If the cluster has recently lost a silo, the bucket starts as if it had been empty at
    /// that time.
    /// </summary>
    private Bucket CreateAfterLosses(LimiterSpec limit)
    {
        var now = grain.Now;
        if (grain.Context.Losses.LatestLoss is > 0 and var lostAt && now - lostAt <= limit.RefillTicks)
        {
            var spent = Bucket.CreateSpent(limit, lostAt);
            if (!spent.IsFresh(now))
            {
                grain.Region.IsPresumed = true;
                return spent;
            }
        }

        return Bucket.Create(limit, now);
    }

    [LoggerMessage(2, LogLevel.Warning, "The exact state of {Bucket} could not be stored at the end of its activation, so permits that were reserved in storage are lost: {Reason}")]
    private static partial void LogUnflushed(ILogger log, GrainId bucket, Failure reason);

    [LoggerMessage(3, LogLevel.Error, "This version of Throttle cannot read the state of {Bucket}, which came from another silo")]
    private static partial void LogUnreadable(ILogger log, Exception reason, GrainId bucket);
}
