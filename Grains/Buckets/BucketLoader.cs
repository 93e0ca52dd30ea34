using Microsoft.Extensions.Logging;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Reads or creates the bucket of an owner that has found no row, and stores it at the end.</summary>
internal static partial class BucketLoader
{
    /// <summary>Loads all state that the rule needs. The rules may change in the meantime, so the caller must check them again.</summary>
    public static async Task LoadAsync(BucketOwner owner)
    {
        // All other buckets wait for the opening of their shard.
        if (owner.Work is not null)
        {
            await owner.Context.Memory.Restored.WaitAsync(owner.Context.Silo.Draining);
        }

        var (durable, rule) = (owner.Durable, owner.Key.Rule);
        var (limit, isPersisted) = (rule?.Limit ?? KeyLimit.None, rule?.IsPersisted() != false);
        if (durable.Bucket is null)
        {
            if (isPersisted)
            {
                await RestoreAsync(owner, limit, await durable.MoveToStorage().ReadAsync());
            }
            else
            {
                await CreateInMemoryAsync(owner, rule!);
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
        if (durable is { Storage: { } storage, Bucket: { } bucket } && !storage.IsExact(bucket, owner.Now)
            && await storage.FlushAsync().InTimeAsync(silo, CancellationToken.None) is { } error)
        {
            LogUnflushed(silo.Log, owner.Activation.Id, error);
        }
        else if (durable.Storage?.WaitForDeletionsAsync() is { } deleted)
        {
            await deleted.InTimeAsync(silo, CancellationToken.None);
        }
    }

    /// <summary>Writes the bucket although it has not changed, which restores a record that the store has lost.</summary>
    /// <returns>The reason for a failure, or null.</returns>
    public static async Task<Failure?> WriteBackAsync(BucketOwner owner)
    {
        Task<Failure?> writing;
        using (var turn = owner.Enter())
        {
            if (owner.Durable is not { Bucket: not null, Storage: { HasRecord: true } storage })
            {
                return null;
            }

            storage.Touch(turn.Now);
            writing = storage.FlushAsync();
        }

        return await writing.InTimeAsync(owner.Context.Silo, CancellationToken.None);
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
            owner.Forget();
            await Task.WhenAll(work, storage.EraseAsync());
            owner.Tenancy.FreeRoom();
            owner.Leave();
        }
    }

    /// <summary>Continues with the bucket of a record that was read, or creates one if there is none.</summary>
    private static async ValueTask RestoreAsync(BucketOwner owner, LimiterSpec limit, BucketRecord? record)
    {
        owner.Contents.Reserve(record);
        var stored = await owner.Durable.OpenStorage().RestoreAsync(record, limit);

        using var turn = owner.Enter();
        var bucket = SinceWritten(stored, record, turn.Now) ?? Bucket.Create(limit, turn.Now);
        owner.Durable.BeginFromStorage(bucket, record, isRestored: ReferenceEquals(bucket, stored));
        owner.Key.RecallCaller(bucket, record?.Plan, turn.Now);
        if (record is { OverridesBefore: 0 } && owner.Key.Rule is { } rule && !KeyLimit.IsQuota(rule.Limit))
        {
            // A record of an earlier release does not tell the second of its use, so a limit of seconds counts all of it.
            bucket.KeepLog(default);
        }

        owner.Durable.Adapt(turn.Now);
    }

    private static async ValueTask CreateInMemoryAsync(BucketOwner owner, Rule rule)
    {
        var limit = rule.Limit;
        var durable = owner.Durable;
        await owner.Context.Losses.CatchUpAsync(owner.Activation.RegisteredAt);
        var lostAt = owner.Context.Presumptions.LossOf(owner.Tenancy.Shard);
        if (owner.Work is not null && owner.Context.Memory.MayHaveStoredQueues && await ReadLeftRecordAsync(owner, lostAt) is { } left)
        {
            durable.MoveToStorage();
            await RestoreAsync(owner, limit, left);
            return;
        }

        var presumed = owner.Context.Presumptions.Create(rule, lostAt, owner.Now);
        var mayHaveRecord = owner.Key.MayHaveRecord(owner.Now);
        if (presumed is null && (mayHaveRecord || durable.Storage is not null))
        {
            // The previous owner may have left just before the edit. A merge would keep only its quotas, not its plan or the use of a short limit.
            await RestoreAsync(owner, limit, await durable.MoveToStorage().ReadAsync());
            return;
        }

        // A record is exact, so permits that are only presumed to be used must not count in it.
        using var turn = owner.Enter();
        var bucket = presumed ?? Bucket.Create(limit, turn.Now);
        var home = mayHaveRecord ? BucketHome.MustRead : InMemory(owner);
        durable.BeginInMemory(bucket, home, presumed is null ? 0 : lostAt);
        owner.Key.RecallCaller(bucket, plan: null, turn.Now);
        durable.Adapt(turn.Now);
    }

    /// <summary>
    /// Reads the record that a stop has left of a queue's bucket; null if there is none, or if a lost silo may have used it since.
    /// </summary>
    private static async Task<BucketRecord?> ReadLeftRecordAsync(BucketOwner owner, long lostAt)
    {
        var storage = owner.Durable.OpenStorage();
        var record = await storage.ReadAsync();
        await storage.RestoreAsync(record, limit: null);
        if (record?.WrittenAt < lostAt)
        {
            storage.ClearAsync().Ignore();
            return null;
        }

        return record;
    }

    private static async Task MergeRecordAsync(BucketOwner owner, LimiterSpec limit)
    {
        var durable = owner.Durable;
        var record = await durable.OpenStorage().ReadAsync();
        owner.Contents.Reserve(record);
        var earlier = await durable.OpenStorage().RestoreAsync(record, limit);

        using var turn = owner.Enter();
        if (durable.MustRead)
        {
            durable.Merge(SinceWritten(earlier, record, turn.Now), record?.Followed ?? default, turn.Now);
        }
    }

    // Only the bucket of a rule can have had a limit that leaves a balance or a quota behind.
    private static BucketHome InMemory(BucketOwner owner) => owner is { Work: null, Key.IsInline: false } ? BucketHome.Unread : BucketHome.Memory;

    /// <summary>Continues a bucket whose record may come from the future, because the clock was set back while all silos were stopped.</summary>
    private static Bucket? SinceWritten(Bucket? stored, BucketRecord? record, long now) =>
        stored is not null && ClockSetBack.HasHappened(record!.WrittenAt, now) ? ClockSetBack.Continue(stored, record.WrittenAt, now) : stored;

    [LoggerMessage(
        2,
        LogLevel.Warning,
        "The exact state of {Bucket} could not be stored at the end of its activation. Unless it moves to another silo, "
        + "it loses the permits that were reserved in storage: {Reason}")]
    private static partial void LogUnflushed(ILogger log, GrainId bucket, Failure reason);
}
