using System.Runtime.CompilerServices;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client;

/// <summary>Work queues in a cluster, where each queue is a grain. The processors of the owner's silo do the work.</summary>
internal sealed class ClusterWorkQueues(
    ClusterThrottle throttle, ClusterRules rules, IGrainFactory grains, GrainCalls calls) : IWorkQueues
{
    // The keys that an edit of a whole rule changes at a time. Each one takes its queue to memory.
    private const int KeysAtOnce = 8;
    private const int MostAttemptsOfAKey = 5;

    private readonly ClusterBuckets _buckets = throttle.Buckets;
    private readonly StartingThrottle _starting = throttle.Starting;

    public async ValueTask<WorkAnswer> EnqueueAsync(string ruleId, string key, Work work, CancellationToken cancellationToken = default)
    {
        work.Check();
        var wire = WorkWire.From(work);
        try
        {
            var reply = await AskAsync(
                ruleId, key, (grain, version, token) => grain.EnqueueAsync(wire, version, token), cancellationToken).ConfigureAwait(false);
            return reply.ToAnswer(work.Id);
        }
        catch (WorkQueueException e) when (e.Error is { } error)
        {
            return WorkAnswer.Failed(error);
        }
    }

    public async ValueTask<WorkStatus> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        (await LookAsync(ruleId, key, (grain, version, token) => grain.InspectQueueAsync(version, token), cancellationToken).ConfigureAwait(false))
        .ToStatus();

    public async ValueTask<IReadOnlyList<WorkItem>> ListFailedAsync(
        string ruleId, string key, CancellationToken cancellationToken = default) =>
        await ReadDeadLettersAsync(ruleId, key, 0, cancellationToken).ToArrayAsync(cancellationToken).ConfigureAwait(false);

    public async IAsyncEnumerable<WorkItem> ReadDeadLettersAsync(
        string ruleId, string key, long failedAfter = 0, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        // The newest letters are usually all, and a silo of any version answers this call.
        var reply = await LookAsync(
            ruleId, key, (grain, version, token) => grain.ListFailedAsync(version, token), cancellationToken).ConfigureAwait(false);
        var newest = reply.FailedItems;

        // The list ends with those. Otherwise it could go on forever, if its reader puts letters back that fail again.
        var end = newest.Length > 0 && newest.Length < reply.Failed ? newest[0].FailedAtTicks : 0;
        for (var after = failedAfter; after < end;)
        {
            var older = await ReadFailedAsync(ruleId, key, after, cancellationToken).ConfigureAwait(false);
            after = older.FailedItems is [.., var last] ? last.FailedAtTicks : end;
            foreach (var letter in older.FailedItems.Where(letter => letter.FailedAtTicks < end))
            {
                yield return letter.ToItem();
            }
        }

        foreach (var letter in newest.Where(letter => letter.FailedAtTicks > failedAfter))
        {
            yield return letter.ToItem();
        }
    }

    public async IAsyncEnumerable<DeadLetter> ListDeadLettersAsync(
        string ruleId, string? afterKey = null, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var key in ListAllKeysAsync(ruleId, afterKey, cancellationToken).ConfigureAwait(false))
        {
            await foreach (var item in ReadDeadLettersAsync(ruleId, key, 0, cancellationToken).ConfigureAwait(false))
            {
                yield return new(key, item);
            }
        }
    }

    public ValueTask<long> RetryDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(EditKeyAsync(ruleId, key, BulkEdit.RetryDeadLetters, cancellationToken));

    public ValueTask<long> RetryDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        EditRuleAsync(ruleId, BulkEdit.RetryDeadLetters, cancellationToken);

    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(EditKeyAsync(ruleId, key, BulkEdit.RemoveDeadLetters, cancellationToken));

    public ValueTask<long> RemoveDeadLettersAsync(string ruleId, CancellationToken cancellationToken = default) =>
        EditRuleAsync(ruleId, BulkEdit.RemoveDeadLetters, cancellationToken);

    public ValueTask<long> ClearAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        new(EditKeyAsync(ruleId, key, BulkEdit.Clear, cancellationToken));

    public ValueTask<WorkEdit> CancelAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        EditAsync(ruleId, key, id, (grain, version, token) => grain.CancelAsync(id, version, token), cancellationToken);

    public ValueTask<WorkEdit> PutBackAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        EditAsync(ruleId, key, id, (grain, version, token) => grain.PutBackAsync(id, version, token), cancellationToken);

    public ValueTask<WorkEdit> RemoveFailedAsync(string ruleId, string key, string id, CancellationToken cancellationToken = default) =>
        EditAsync(ruleId, key, id, (grain, version, token) => grain.RemoveFailedAsync(id, version, token), cancellationToken);

    private IBulkWorkGrain BulkOf(ILeakyBucketGrain grain) => grains.GetThrottleGrain<IBulkWorkGrain>(grain.GetPrimaryKeyString());

    private ValueTask<QueueReply> ReadFailedAsync(string ruleId, string key, long after, CancellationToken cancellationToken) =>
        LookAsync(ruleId, key, (grain, version, token) => BulkOf(grain).ReadFailedAsync(after, version, token), cancellationToken);

    private async Task<long> EditKeyAsync(string ruleId, string key, BulkEdit edit, CancellationToken cancellationToken)
    {
        await RequireConnectionAsync(cancellationToken).ConfigureAwait(false);

        var reply = await LookAsync(ruleId, key, SendAsync, cancellationToken).ConfigureAwait(false);
        return reply.Length;

        ValueTask<QueueReply> SendAsync(ILeakyBucketGrain grain, long version, CancellationToken token) =>
            BulkOf(grain).EditAllAsync((int)edit, version, token);
    }

    private async ValueTask<long> EditRuleAsync(string ruleId, BulkEdit edit, CancellationToken cancellationToken)
    {
        var count = 0L;
        await foreach (var keys in ListAllKeysAsync(ruleId, null, cancellationToken).Chunk(KeysAtOnce).ConfigureAwait(false))
        {
            var edits = keys.Select(key => EditBusyKeyAsync(ruleId, key, edit, cancellationToken));
            var counts = await Task.WhenAll(edits).ConfigureAwait(false);
            count += counts.Sum();
        }

        return count;
    }

    /// <summary>A retry of a whole rule loads the silos with its own deliveries. One key that meets this load must not end it.</summary>
    private async Task<long> EditBusyKeyAsync(string ruleId, string key, BulkEdit edit, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await EditKeyAsync(ruleId, key, edit, cancellationToken).ConfigureAwait(false);
            }
            catch (WorkQueueException e) when (attempt < MostAttemptsOfAKey && edit == BulkEdit.RetryDeadLetters && IsBusy(e.Error))
            {
                await Task.Delay(Failure.RetryAfter, calls.Time, cancellationToken).ConfigureAwait(false);
            }
        }

        // A store that answers too late counts as failed.
        static bool IsBusy(Failure? error) =>
            error?.Reason is FailureReason.NoAnswer or FailureReason.NoRoom or FailureReason.Overloaded or FailureReason.Storage;
    }

    /// <summary>Lists the keys that may have dead letters.</summary>
    private async IAsyncEnumerable<string> ListAllKeysAsync(string ruleId, string? after, [EnumeratorCancellation] CancellationToken token)
    {
        for (string[]? keys = null; keys is null or { Length: IDeadLetterGrain.PageKeys };)
        {
            keys = await ListKeysAsync(ruleId, keys?[^1] ?? after, token).ConfigureAwait(false);
            foreach (var key in keys)
            {
                yield return key;
            }
        }
    }

    private async Task<string[]> ListKeysAsync(string ruleId, string? after, CancellationToken cancellationToken)
    {
        await RequireConnectionAsync(cancellationToken).ConfigureAwait(false);
        var rule = WorkQueueException.CheckRule(rules.Current, ruleId);
        try
        {
            var index = grains.GetThrottleGrain<IDeadLetterGrain>(rule.BucketsId);
            return await index.ListKeysAsync(after).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            throw WorkQueueException.Unavailable(Failure.TryParse(e.Message) ?? Failure.Of(CallFailures.ReasonOf(CallFailures.Of(e))));
        }
    }

    private async ValueTask RequireConnectionAsync(CancellationToken cancellationToken)
    {
        if (!await _starting.IsReadyAsync(cancellationToken).ConfigureAwait(false))
        {
            throw WorkQueueException.Unavailable(StartingThrottle.NotConnected);
        }
    }

    private async ValueTask<WorkEdit> EditAsync(
        string ruleId,
        string key,
        string id,
        Func<ILeakyBucketGrain, long, CancellationToken, ValueTask<WorkReply>> ask,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(id);
        return (await AskAsync(ruleId, key, ask, cancellationToken).ConfigureAwait(false)).ToEdit();
    }

    private ValueTask<WorkReply> AskAsync(
        string ruleId,
        string key,
        Func<ILeakyBucketGrain, long, CancellationToken, ValueTask<WorkReply>> ask,
        CancellationToken cancellationToken) =>
        CallAsync(ruleId, key, ask, reply => new(reply.Outcome, reply.Reason, reply.RulesVersion), cancellationToken);

    private ValueTask<QueueReply> LookAsync(
        string ruleId,
        string key,
        Func<ILeakyBucketGrain, long, CancellationToken, ValueTask<QueueReply>> ask,
        CancellationToken cancellationToken) =>
        CallAsync(ruleId, key, ask, reply => new(reply.Outcome, reply.Reason, reply.RulesVersion), cancellationToken);

    private async ValueTask<TReply> CallAsync<TReply>(
        string ruleId,
        string key,
        Func<ILeakyBucketGrain, long, CancellationToken, ValueTask<TReply>> ask,
        Func<TReply, Said> read,
        CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(key);
        await RequireConnectionAsync(cancellationToken).ConfigureAwait(false);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var set = rules.Current;
            var rule = WorkQueueException.CheckRule(set, ruleId);
            var call = new BucketCall(set, set.IndexOf(ruleId), rule.NormalizeKey(key), 1);
            var (reply, error) = await _buckets.WorkAsync(call, ask, cancellationToken).ConfigureAwait(false);
            if (reply is null || error is not null)
            {
                throw WorkQueueException.Unavailable(error ?? Failure.Of(FailureReason.NoAnswer));
            }

            // The owner has newer rules, in which this rule is off or has another algorithm. Check the rule again here.
            var said = read(reply);
            var isStale = said.Outcome is WorkOutcome.Stale or WorkOutcome.NoQueue or WorkOutcome.IsOff;
            if (!isStale)
            {
                return Check(said, ruleId, reply);
            }

            if (!await _buckets.FollowAsync(call, said.RulesVersion, cancellationToken).ConfigureAwait(false))
            {
                throw WorkQueueException.Unavailable(Failure.Of(FailureReason.RulesDiffer));
            }
        }
    }

    private static TReply Check<TReply>(Said said, string ruleId, TReply reply) => said.Outcome switch
    {
        WorkOutcome.NoProcessor => throw WorkReply.NoProcessor(said.Reason, ruleId),
        WorkOutcome.Failed => throw WorkQueueException.Unavailable(Failure.Parse(said.Reason)),
        _ => reply,
    };

    private readonly record struct Said(WorkOutcome Outcome, string? Reason, long RulesVersion);
}
