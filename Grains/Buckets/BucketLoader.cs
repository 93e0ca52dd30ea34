using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Carries a bucket from one activation to the next: through storage, or through a move between silos.</summary>
internal static partial class BucketLoader
{
    // Silos agree on the time more exactly than this.
    private const long LeastSetBack = Ticks.PerSecond;

    /// <summary>Loads all state that the rule needs. The rules may change in the meantime, so the caller must check them again.</summary>
    public static async Task LoadAsync(BucketOwner owner)
    {
        var (durable, rule) = (owner.Durable, owner.Key.Rule);
        var (limit, isPersisted) = (rule?.Limit ?? KeyLimit.None, rule?.IsPersisted() != false);
        if (durable.Bucket is null)
        {
            if (Unpack(owner, limit, isPersisted) is { } arrived)
            {
                Begin(owner, arrived);
            }
            else if (isPersisted)
            {
                await RestoreAsync(owner, limit, await durable.MoveToStorage().ReadAsync());
            }
            else
            {
                await CreateInMemoryAsync(owner, limit);
            }
        }

        if (durable.MustRead)
        {
            await MergeRecordAsync(owner, limit);
        }

        if (owner is { Work: { } work, Key.Rule: { } current, Durable.Bucket: not null })
        {
            await work.LoadAsync(current);
        }
    }

    /// <summary>Writes the exact state at the end of an activation, or clears the record if the bucket is full.</summary>
    public static async Task StoreAtEndAsync(BucketOwner owner)
    {
        var (durable, silo) = (owner.Durable, owner.Context.Silo);
        if (durable.Arrived is not null)
        {
            // Nobody has used the bucket here, but it must be stored or moved again.
            await owner.RunOrJoinLoadAsync(UnpackAsync).InTimeAsync(silo, CancellationToken.None);
        }

        if (durable is { Storage: { } storage, Bucket: { } bucket } && !storage.IsExact(bucket, owner.Now)
            && await storage.FlushAsync().InTimeAsync(silo, CancellationToken.None) is { } error)
        {
            LogUnflushed(silo.Log, owner.Activation.Id, error);
        }
        else if (durable.Storage?.WaitForDeletionsAsync() is { } deleted)
        {
            await deleted.InTimeAsync(silo, CancellationToken.None);
        }

        static async Task UnpackAsync(BucketOwner owner)
        {
            var arrived = owner.Durable.Arrived!;
            var limit = arrived.Limit.ToSpec();
            if (Unpack(owner, limit, arrived.IsPersisted) is { } unpacked)
            {
                Begin(owner, unpacked);
                return;
            }

            await RestoreAsync(owner, limit, await owner.Durable.MoveToStorage().ReadAsync());
        }
    }

    /// <summary>Deletes all state of the key from memory and storage, even if its rule does not use storage now, and ends the activation.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public static async Task<Failure?> EraseAsync(BucketOwner owner)
    {
        // The erasure takes the place of a read, so that no other call reads the record before it is gone.
        var (hasRun, error) = (false, (Failure?)null);
        while (!hasRun)
        {
            error = await owner.RunOrJoinLoadAsync(_ => RunAsync());
        }

        return error;

        async Task RunAsync()
        {
            hasRun = true;
            await (owner.Context.Stored?.RemoveUnreadableAsync(owner.Activation.Id) ?? Task.CompletedTask);
            var (work, storage) = (owner.Work?.EraseAsync() ?? Task.CompletedTask, owner.Durable.OpenStorage());
            owner.WaitQueue?.SendLineAway();
            owner.Durable.Arrived = null;
            owner.Forget();
            await Task.WhenAll(work, storage.EraseAsync());
            owner.Tenancy.FreeRoom();
            owner.Leave();
        }
    }

    /// <summary>Returns the state to move to another silo; null if there is none.</summary>
    public static MovedBucket? Pack(BucketOwner owner)
    {
        if (owner.Durable is not { Bucket: { } bucket } durable)
        {
            return null;
        }

        var moved = new MovedBucket
        {
            Limit = LimitWire.From(bucket.Spec),
            State = bucket.Save(),
            ResetAfterTicks = bucket.FreshAfter(owner.Now),
            Heard = RegionShare.ToWire(durable.Heard),
            Own = RegionShare.OwnCount(owner),
            IsPresumed = durable.IsPresumed,
            RulesVersion = durable.BucketVersion,
            IsStored = durable.Storage?.IsDurable(bucket, owner.Now) != false,
        };
        return durable.Storage?.Describe(moved) ?? moved;
    }

    /// <summary>Receives a bucket from another silo. Its rule is not known yet, so the first call unpacks it.</summary>
    public static void Arrive(BucketOwner owner, MovedBucket moved)
    {
        using var turn = owner.Enter();
        owner.Durable.Arrived = moved;
        RegionShare.Adopt(owner, moved);
    }

    /// <summary>
    /// Creates a bucket that no silo has handed over. If the cluster has recently lost a silo, the bucket starts as if it had been empty at
    /// that time.
    /// </summary>
    public static Bucket CreateAfterLosses(BucketOwner owner, LimiterSpec limit, long now)
    {
        var presumed = PresumeAfterLosses(owner.Context, limit, now);
        owner.Durable.IsPresumed |= presumed is not null;
        return presumed ?? Bucket.Create(limit, now);
    }

    /// <summary>Returns a bucket that was empty at the latest loss of a silo; null if it would be full by now.</summary>
    public static Bucket? PresumeAfterLosses(BucketContext context, LimiterSpec limit, long now)
    {
        if (context.Losses.LatestLoss is > 0 and var lostAt && now - lostAt <= limit.RefillTicks)
        {
            var spent = Bucket.CreateSpent(limit, lostAt);
            if (!spent.IsFresh(now))
            {
                return spent;
            }
        }

        return null;
    }

    private static void Begin(BucketOwner owner, Bucket bucket, string? plan = null)
    {
        using var turn = owner.Enter();
        owner.Durable.Bucket = bucket;
        owner.Key.RecallCaller(bucket, plan, turn.Now);
        owner.Durable.Adapt(turn.Now);
    }

    /// <summary>Continues with the bucket of a record that was read, or creates one if there is none.</summary>
    private static async ValueTask RestoreAsync(BucketOwner owner, LimiterSpec limit, BucketRecord? record)
    {
        var durable = owner.Durable;
        var stored = await durable.OpenStorage().RestoreAsync(record, limit);
        (durable.IsRestored, durable.Heard) = (stored is not null, RegionShare.FromWire(record?.Heard));
        durable.BucketVersion = record?.RulesVersion ?? owner.Key.Version;
        Begin(owner, stored is null ? Bucket.Create(limit, owner.Now) : SinceWritten(owner, stored, record!.WrittenAt), record?.Plan);
    }

    private static async ValueTask CreateInMemoryAsync(BucketOwner owner, LimiterSpec limit)
    {
        var durable = owner.Durable;
        await owner.Context.Losses.CatchUpAsync(owner.Activation.RegisteredAt);

        var (bucket, mayHaveRecord) = (CreateAfterLosses(owner, limit, owner.Now), owner.Key.MayHaveRecord(owner.Now));
        (durable.UsedUnread, durable.BucketVersion) = (0, owner.Key.Version);
        if (!durable.IsPresumed && (mayHaveRecord || durable.Storage is not null))
        {
            // The previous owner may have left just before the edit. A merge would keep only its quotas, not its plan or the use of a short limit.
            await RestoreAsync(owner, limit, await durable.MoveToStorage().ReadAsync());
            return;
        }

        // A record is exact, so permits that are only presumed to be used must not count in it.
        durable.Home = mayHaveRecord ? BucketHome.MustRead : InMemory(owner);
        Begin(owner, bucket);
    }

    /// <returns>The bucket that has come from another silo; null if there is none, or if it is unreadable and storage has it, too.</returns>
    private static Bucket? Unpack(BucketOwner owner, LimiterSpec limit, bool isPersisted)
    {
        if (owner.Durable is not { Arrived: { } arrived } durable)
        {
            return null;
        }

        (durable.Arrived, durable.Home, durable.IsRestored) = (null, InMemory(owner), true);
        if (arrived.IsPersisted)
        {
            durable.MoveToStorage().Learn(arrived);
        }

        try
        {
            var bucket = BucketStorage.Restore(arrived.Limit, limit, arrived.WholeState ?? arrived.State);
            if (!arrived.IsStored)
            {
                bucket.ReportStored(null);
                durable.Storage?.Touch(owner.Now);
            }

            (durable.Heard, durable.IsPresumed, durable.BucketVersion) = (RegionShare.FromWire(arrived.Heard), arrived.IsPresumed, arrived.RulesVersion);
            return bucket;
        }
        catch (Exception e) when (e is FormatException or ArgumentOutOfRangeException)
        {
            LogUnreadable(owner.Context.Silo.Log, e, owner.Activation.Id);
            return isPersisted || arrived.IsPersisted ? null : Bucket.CreateSpent(limit, owner.Now);
        }
    }

    /// <summary>Adds the balance and the quotas of the record to a bucket that began in memory.</summary>
    private static async Task MergeRecordAsync(BucketOwner owner, LimiterSpec limit)
    {
        var durable = owner.Durable;
        var record = await durable.OpenStorage().ReadAsync();
        var earlier = await durable.OpenStorage().RestoreAsync(record, limit);
        using var turn = owner.Enter();
        if (!durable.MustRead)
        {
            return;
        }

        durable.Home = BucketHome.Memory;
        if (earlier is not null)
        {
            var rule = owner.Key.Rule ?? LimitBy.Unlimited("removed") with { OnChange = OnChange.KeepUse };
            var stored = (SinceWritten(owner, earlier, record!.WrittenAt), record.RulesVersion);
            durable.MoveToStorage().Touch(turn.Now);
            KeyLimit.Merge(durable.Bucket!, durable.UsedUnread, stored, rule, owner.Key.Marks, turn.Now);
        }

        durable.Adapt(turn.Now);
    }

    // Only the bucket of a rule can have had a limit that leaves a balance or a quota behind.
    private static BucketHome InMemory(BucketOwner owner) => owner is { Work: null, Key.IsInline: false } ? BucketHome.Unread : BucketHome.Memory;

    /// <summary>Continues a bucket whose record may come from the future, because the clock was set back while all silos were stopped.</summary>
    private static Bucket SinceWritten(BucketOwner owner, Bucket stored, long writtenAt)
    {
        if (writtenAt - owner.Now < LeastSetBack)
        {
            return stored;
        }

        owner.Durable.IsRestored = false;
        return ClockSetBack.Continue(stored, writtenAt, owner.Now);
    }

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "The exact state of {Bucket} could not be stored at the end of its activation, so permits that were reserved in storage are lost: {Reason}")]
    private static partial void LogUnflushed(ILogger log, GrainId bucket, Failure reason);

    [LoggerMessage(3, LogLevel.Error, "This version of Throttle cannot read the state of {Bucket}, which came from another silo")]
    private static partial void LogUnreadable(ILogger log, Exception reason, GrainId bucket);
}
