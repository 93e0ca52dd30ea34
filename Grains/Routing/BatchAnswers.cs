using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Client.Buckets;
using Throttle.Client.Rules;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Ownership;

namespace Throttle.Grains.Routing;

/// <summary>
/// Answers a batch of calls for buckets of this silo. It calls each bucket directly if possible, and the other buckets' grains all at once.
/// </summary>
internal sealed partial class BatchAnswers(
    OwnedBuckets owned,
    ClusterRules rules,
    IGrainFactory grains,
    ILocalSiloDetails self,
    LateReplies late,
    [FromKeyedServices(TimeProviderNames.Messaging)] TimeProvider time,
    ILogger<BatchAnswers> log)
{
    private readonly int _owner = self.SiloAddress.GetConsistentHashCode();
    private readonly TokenBucketReferences _references = new(grains);
    private readonly FailureLog _failures = new(
        (failure, whose, thrown) => LogUnanswered(log, OrleansText.WithoutKeys(thrown), whose, failure.Id), TimeProvider.System);

    /// <summary>Asks every bucket of the batch, on any silo. Each bucket of another silo costs one message.</summary>
    public async ValueTask<BucketReply[]> AskAsync(BatchWire batch, TimeSpan patience)
    {
        var replies = new BucketReply[batch.Keys.Length];
        var rest = AskOwned(batch, replies);
        if (batch.IsImmediate || MayBeAbandoned(batch))
        {
            rest.ForEach(i => replies[i] = Unasked(batch, i));
        }
        else if (rest.Count > 0)
        {
            await AskGrainsAsync(batch, rest, replies, patience).ConfigureAwait(false);
        }

        return replies;
    }

    /// <summary>
    /// Whether the batch may have waited out a pause of this process. Passing it on would then charge requests that
    /// <c>on-error</c> has answered long ago. A caller that still waits asks the grains itself.
    /// </summary>
    public bool MayBeAbandoned(BatchWire batch) => batch.Returns is null && !owned.IsOpen;

    /// <summary>Asks those buckets of this silo that can answer directly.</summary>
    /// <returns>The indexes of the remaining calls, in order.</returns>
    public List<int> AskOwned(BatchWire batch, BucketReply[] replies)
    {
        var rest = new List<int>();
        if (!rules.Ready.IsCompleted || batch.Returns is not null)
        {
            rest.AddRange(Enumerable.Range(0, replies.Length));
            return rest;
        }

        var set = rules.Current;
        var ask = batch.InlineCalls.Length > 0 ? ByTheirLimits(batch) : ByRules(batch, set);
        var unasked = new HashSet<(int, string)>();
        for (var i = 0; i < replies.Length; i++)
        {
            // Once one call to a bucket must go through its grain, all later calls to this bucket do, too. This keeps their order.
            var bucket = (batch.OwnerOf[i], batch.Keys[i]);
            if ((unasked.Count == 0 || !unasked.Contains(bucket)) && ask(i) is { } decision)
            {
                replies[i] = new(decision, set.Version, _owner);
            }
            else
            {
                unasked.EnsureCapacity(replies.Length - i);
                unasked.Add(bucket);
                rest.Add(i);
            }
        }

        return rest;
    }

    /// <summary>Leaves a call to the bucket's grain. A look learns the last remainder of a bucket in memory, so that a spent one is not shed.</summary>
    private BucketReply Unasked(BatchWire batch, int i) =>
        (batch.InlineCalls.Length > 0 ? batch.InlineCalls[i].Permits : batch.Permits[i]) == 0
        && owned.LastRemainingOf(batch.Owners[batch.OwnerOf[i]], batch.Keys[i]) is { } remaining
            ? new() { Status = BucketStatus.Unasked, Owner = _owner, Remaining = remaining }
            : new() { Status = BucketStatus.Unasked };

    /// <summary>Asks the grains of the buckets at these indexes. Each grain receives all calls for its bucket in one message.</summary>
    private async Task AskGrainsAsync(BatchWire batch, List<int> places, BucketReply[] replies, TimeSpan patience)
    {
        var buckets = GroupByMessage(batch, places);
        var asking = buckets.ConvertAll(calls => AskOwnerAsync(batch, calls));

        // One timer serves the whole batch.
        var all = Task.WhenAll((IEnumerable<Task>)asking);
        all.Ignore();
        await all.WaitAsync(patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var (calls, asked) in buckets.Zip(asking))
        {
            var answers = await (asked.IsCompletedSuccessfully ? asked : ExplainAsync(batch, calls, asked)).ConfigureAwait(false);
            for (var i = 0; i < calls.Length; i++)
            {
                replies[calls[i]] = answers[i];
            }
        }
    }

    private Task<BucketReply[]> ExplainAsync(BatchWire batch, int[] calls, Task<BucketReply[]> failedOrLate) =>
        TryAsync(batch.Owners[batch.OwnerOf[calls[0]]], batch.Only(calls), () => new(failedOrLate), TimeSpan.Zero);

    /// <summary>Returns the calls of each message, in order. Most batches that need grains have each key once.</summary>
    private static List<int[]> GroupByMessage(BatchWire batch, List<int> places)
    {
        var keys = new HashSet<string>(places.Count, StringComparer.Ordinal);
        return batch.Returns is not null || places.TrueForAll(i => keys.Add(batch.Keys[i]))
            ? places.ConvertAll(static i => new[] { i })
            : [.. places.GroupBy(i => (batch.OwnerOf[i], batch.Keys[i], batch.CallerOf(i))).Select(bucket => bucket.ToArray())];
    }

    private static T[] Pick<T>(T[] all, int[] places)
    {
        var picked = new T[places.Length];
        for (var i = 0; i < places.Length; i++)
        {
            picked[i] = all[places[i]];
        }

        return picked;
    }

    /// <summary>Makes several calls, and turns a failure into an answer for each of them.</summary>
    /// <param name="whose">The callee's name for the log.</param>
    /// <param name="batch">The calls.</param>
    /// <param name="ask">Makes the calls.</param>
    /// <param name="patience">The longest time that the calls may take, in real time.</param>
    public async Task<BucketReply[]> TryAsync(object whose, BatchWire batch, Func<ValueTask<BucketReply[]>> ask, TimeSpan patience)
    {
        BucketReply reply;
        Task<BucketReply[]>? asking = null;
        try
        {
            asking = ask().AsTask();
            return await asking.WaitAsync(patience, time).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            reply = BucketReply.Failed(_failures.Tell(FailureReason.NoAnswer, $"{whose}", e), rulesVersion: 0);
            if (asking is not null)
            {
                return late.Keep(batch, asking, reply);
            }
        }
        catch (Exception e) when (batch.Returns is not null && !CallFailures.IsRejection(e))
        {
            // Permits must not be returned twice.
            reply = BucketReply.Failed(_failures.Tell(CallFailures.ReasonOf(CallFailures.Of(e)), $"{whose}", e), rulesVersion: 0);
        }
        catch (Exception)
        {
            // The caller then asks the grain itself, which reports the reason, and the caller handles it.
            reply = new() { Status = BucketStatus.Unasked };
        }

        return [.. Enumerable.Repeat(reply, batch.Keys.Length)];
    }

    /// <summary>Returns a function that asks for the call at an index directly, if the bucket can answer directly.</summary>
    private Func<int, LimiterDecision?> ByRules(BatchWire batch, RuleSet set)
    {
        var indices = Array.ConvertAll(batch.Owners, owner => batch.RulesVersion <= set.Version ? set.IndexOfBuckets(owner) : -1);
        return i => indices[batch.OwnerOf[i]] is >= 0 and var index
            && IsInRange(batch.Permits[i])
            && owned.TryAcquire(
                new BucketCall(set, index, batch.Keys[i], batch.Permits[i]).By(batch.CallerOf(i)).With(rules.Overrides, owned.Clock), out var decision)
            ? decision
            : null;
    }

    /// <inheritdoc cref="ByRules"/>
    private Func<int, LimiterDecision?> ByTheirLimits(BatchWire batch)
    {
        // Most calls of a batch carry the same limit object, so this converts it once.
        var (wire, limit) = ((LimitWire?)null, (LimiterSpec?)null);
        var spaces = Array.ConvertAll(batch.Owners, owner => owner[1..]);
        return i =>
        {
            var call = batch.InlineCalls[i];
            if (call is not { Action: null, Limit: { } named } || !IsInRange(call.Permits))
            {
                return null;
            }

            (wire, limit) = ReferenceEquals(wire, named) ? (wire, limit) : (named, named.ToSpec());
            return owned.TryAsk(new(spaces[batch.OwnerOf[i]], batch.Keys[i], limit, call.Permits), out var decision) ? decision : null;
        };
    }

    private static bool IsInRange(long permits) => permits is >= 0 and <= Limits.MaxPermits;

    private Task<BucketReply[]> AskOwnerAsync(BatchWire batch, int[] calls)
    {
        try
        {
            return TryAskWithoutGrainAsync(batch, calls) ?? AskGrainAsync(batch, calls);
        }
        catch (Exception e)
        {
            // The other buckets of the batch may have taken permits, so their answers must still arrive.
            return Task.FromException<BucketReply[]>(e);
        }
    }

    private Task<BucketReply[]>? TryAskWithoutGrainAsync(BatchWire batch, int[] calls)
    {
        if (owned.LongTail is not { } longTail || batch.Returns is not null)
        {
            return null;
        }

        var (owner, key) = (batch.Owners[batch.OwnerOf[calls[0]]], batch.Keys[calls[0]]);
        return batch.InlineCalls.Length > 0
            ? longTail.TryAskEachAsync(owner, key, Pick(batch.InlineCalls, calls))
            : longTail.TryAcquireEachAsync(owner, key, Pick(batch.Permits, calls), batch.RulesVersion, batch.CallerOf(calls[0]));
    }

    private Task<BucketReply[]> AskGrainAsync(BatchWire batch, int[] calls)
    {
        var grain = _references.Create(batch.GrainKey(calls[0]));
        return batch.Returns is not null ? ReturnAsync(grain, batch, calls[0])
            : batch.InlineCalls.Length > 0 ? grain.AskEachAsync(Pick(batch.InlineCalls, calls), CancellationToken.None).AsTask()
            : grain.AcquireEachAsync(Pick(batch.Permits, calls), batch.RulesVersion, batch.CallerOf(calls[0]), CancellationToken.None).AsTask();
    }

    private static async Task<BucketReply[]> ReturnAsync(ITokenBucketGrain grain, BatchWire batch, int call)
    {
        var reply = await grain.RunAsync(batch.Returns![call], batch.RulesVersion, batch.CallerOf(call), CancellationToken.None).ConfigureAwait(false);
        return [reply.Status == BucketStatus.Answered
            ? new(reply.ToAnswer(new ReturnOp(default)).Value.Present, reply.RulesVersion)
            : new() { Status = reply.Status, Error = reply.Error, RulesVersion = reply.RulesVersion }];
    }

    [LoggerMessage(1, LogLevel.Warning, "{Whose} did not answer a part of a batch in time (failure {Id})")]
    private static partial void LogUnanswered(ILogger log, Exception reason, string whose, string? id);
}
