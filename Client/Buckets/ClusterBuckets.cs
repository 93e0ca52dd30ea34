using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Prefetching;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// Buckets that are grains of a cluster. A call takes the first step that can answer it: a direct call if the bucket is in this process, prefetched
/// permits, or a message, which the <see cref="Dispatcher"/> sends. Safe for concurrent use.
/// </summary>
internal sealed partial class ClusterBuckets(
    Dispatcher dispatcher, GrainCalls calls, Prefetcher prefetcher, SearchTurns turns, IOwnedBuckets? owned, MonotonicClock clock,
    ClusterFormat format)
    : IBuckets
{
    private int _waiterCount;

    /// <summary>The number of callers of this process that wait in a queue.</summary>
    public int WaiterCount => Volatile.Read(ref _waiterCount);

    (TimeSpan Longest, TimeProvider Time)? IBuckets.ShadowWait => (Timeouts.OfStep(calls.Shares.Shadows, calls.Time), calls.Time);

    bool IBuckets.AreRemote => true;

    bool IBuckets.HaveOlderOwner => format.HasSiloWithout(ClusterFormat.SharedKeys);

    public bool TryAcquire(in BucketCall call, out LimiterDecision decision) =>
        owned?.TryAcquire(call, out decision) == true || TryAnswerWithoutBucket(call, out decision)
        || prefetcher.TryAcquire(dispatcher.Grains.Find(call), call, out decision);

    bool IBuckets.TryAcquireAll(ReadOnlySpan<BucketCall> request, Span<Answer<LimiterDecision>> answers) => owned?.TryAcquireAll(request, answers) == true;

    async ValueTask<bool> IBuckets.AnswerAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken)
    {
        if (BalancesLast.IsNeeded(all, requests))
        {
            await AnswerWithBalancesLastAsync(all, requests, cancellationToken).ConfigureAwait(false);
            return false;
        }

        var batch = CreateBatch(all);
        foreach (var request in requests)
        {
            Add(batch, all, request);
        }

        await SendAsync(batch, all, cancellationToken).ConfigureAwait(false);
        ReturnLateIfRefused(batch.Failed, all, requests);
        return false;
    }

    Task<ITurn?> IBuckets.TakeTurnAsync(string line, TimeSpan patience, CancellationToken cancellationToken) =>
        turns.TakeAsync(line, patience, cancellationToken);

    async Task<Answer<LimiterDecision>[]> IBuckets.ReturnAsync(BucketRequests all, List<int> places)
    {
        var states = new Answer<LimiterDecision>[all.Calls.Length];
        var batch = new CallBatch(dispatcher, states);
        var sending = new List<Task>();
        foreach (var i in places)
        {
            var (call, granted) = (all.Calls[i], all.Answers[i].Value);
            var back = ReturnOp.OfUnseen(granted);
            if (all.Sources?[i] is ({ } prefetch, var reports) && prefetch.TryPutBack(granted.Grant.Permits, reports))
            {
                states[i] = new(granted.Plus(granted.Grant.Permits).With(default));
            }
            else if (back.IsOfBalance == true)
            {
                sending.Add(RefundAsync(i, back));
            }
            else if (call.Rule.Limit.HasBuckets)
            {
                batch.Add(dispatcher.Grains.NameOf(call), new(dispatcher.Grains.Find(call), call) { Place = i, Return = back });
            }
            else
            {
                states[i] = new(granted.With(default));
            }
        }

        sending.Add(batch.SendAsync());
        await Task.WhenAll(sending).ConfigureAwait(false);
        return states;

        // A batch would be given up at its deadline.
        async Task RefundAsync(int place, ReturnOp op)
        {
            var returned = await RunAsync(all.Calls[place], op, CancellationToken.None).ConfigureAwait(false);
            states[place] = returned.IsAnswered ? new(returned.Value.Present) : returned.Without<LimiterDecision>();
        }
    }

    public async ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] request, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        var all = new BucketRequests(request, [Range.All]) { MaxWaitTicks = maxWaitTicks, AskedAt = clock.Now, WaitUntilDue = waitUntilDue };
        var allOrNone = new AllOrNone(this, clock);
        await allOrNone.AcquireAsync(all, cancellationToken).ConfigureAwait(false);
        await allOrNone.WaitUntilDueAsync(all, cancellationToken).ConfigureAwait(false);
        return all.Answers;
    }

    public ValueTask<Answer<LimiterDecision>> AcquireAsync(BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken)
    {
        if (TryAnswerWithoutBucket(call, out var decision))
        {
            return new(new Answer<LimiterDecision>(decision));
        }

        // A balance never refills, and a lease has no instant that could be reserved.
        var canWait = maxWaitTicks > 0 && call.Permits > 0 && (call.KeepsLimit || call.Rule.Limit is not CreditsSpec);
        if (canWait && (waitUntilDue || call.Rule.Limit is ConcurrencySpec))
        {
            var waiting = WaitAsync(call, maxWaitTicks, cancellationToken);
            return dispatcher.Fair.PassAsync(waiting, dispatcher.Grains.Find(call));
        }

        var ask = new RemoteCall(dispatcher.Grains.Find(call), call) { MaxWaitTicks = maxWaitTicks };
        var asking = dispatcher.AskAsync(ask);
        return cancellationToken.CanBeCanceled ? CancellablyAsync(ask, asking.AsTask(), cancellationToken) : asking;
    }

    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken) =>
        BucketlessCalls.TryRun(call, op, clock) is { } answer ? new(answer) : dispatcher.RunAsync(call, op, cancellationToken);

    private CallBatch CreateBatch(BucketRequests all) => new(dispatcher, all.Answers) { IsSingle = all.Requests.Length == 1 };

    /// <summary>Sends a batch. A cancellation gives back all permits of the requests.</summary>
    private Task SendAsync(CallBatch batch, BucketRequests all, CancellationToken cancellationToken)
    {
        return CancellablyAsync(batch.SendAsync(), ReturnAsync, cancellationToken);

        Task ReturnAsync()
        {
            batch.Failed?.ForEach(dispatcher.Late.Return);
            return new AllOrNone(this, clock).ReturnAsync(all, all.PlacesOf(Range.All));
        }
    }

    private async Task AnswerWithBalancesLastAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken)
    {
        var failed = new List<RemoteCall>();
        try
        {
            await new BalancesLast(all, AskAsync).AnswerAsync(requests).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            failed.ForEach(dispatcher.Late.Return);
            throw;
        }

        ReturnLateIfRefused(failed, all, requests);

        async Task AskAsync(List<(int Place, long Permits)> asked)
        {
            var batch = CreateBatch(all);
            foreach (var (place, permits) in asked)
            {
                all.Sources?[place] = default;
                Add(batch, all, place, all.Calls[place] with { Permits = permits });
            }

            await SendAsync(batch, all, cancellationToken).ConfigureAwait(false);
            failed.AddRange(batch.Failed ?? []);
        }
    }

    private void ReturnLateIfRefused(List<RemoteCall>? failed, BucketRequests all, Range[] requests)
    {
        if (failed is null or [])
        {
            return;
        }

        var refused = requests.Where(all.IsRefused).SelectMany(all.PlacesOf).ToHashSet();
        failed.FindAll(ask => refused.Contains(ask.Place)).ForEach(dispatcher.Late.Return);
    }

    /// <summary>Answers the calls of one request without a message if possible, and adds the others to a batch.</summary>
    private void Add(CallBatch batch, BucketRequests all, Range request)
    {
        // No call may overtake one that the batch has for the same bucket.
        var (start, count) = request.GetOffsetAndLength(all.Calls.Length);
        var isFree = count > 1 && all is { IsSingle: false, MaxWaitTicks: 0 };
        for (var i = start; i < start + count; i++)
        {
            all.Sources?[i] = default;
            isFree = isFree && !batch.Has(dispatcher.Grains.NameOf(all.Calls[i]));
        }

        if (isFree && owned?.TryAcquireAll(all.Calls.AsSpan(request), all.Answers.AsSpan(request)) == true)
        {
            return;
        }

        for (var i = start; i < start + count; i++)
        {
            Add(batch, all, i, all.Calls[i]);
        }
    }

    private void Add(CallBatch batch, BucketRequests all, int place, in BucketCall call)
    {
        // A call that has failed in an earlier round may have taken permits, and has used its time.
        if (all.Answers[place].Error is not null)
        {
            return;
        }

        var name = dispatcher.Grains.NameOf(call);
        var isFree = all.MaxWaitTicks == 0 && !batch.Has(name);
        if (TryAnswerWithoutBucket(call, out var decision) || (isFree && owned?.TryAcquire(call, out decision) == true))
        {
            all.Answers[place] = new(decision);
            return;
        }

        var bucket = dispatcher.Grains.Find(call);
        var source = bucket.Prefetch is { } prefetch ? (prefetch, prefetch.Reports) : default;
        if (isFree && prefetcher.TryAcquire(bucket, call, out decision))
        {
            all.Sources ??= new (PermitSupply?, long)[all.Calls.Length];
            (all.Answers[place], all.Sources[place]) = (new(decision), source);
        }
        else
        {
            batch.Add(name, new(bucket, call) { Place = place, MaxWaitTicks = all.MaxWaitTicks });
        }
    }

    private bool TryAnswerWithoutBucket(in BucketCall call, out LimiterDecision decision) =>
        BucketlessCalls.TryAcquire(call, clock, out decision);

    private async ValueTask<Answer<LimiterDecision>> WaitAsync(BucketCall call, long maxWaitTicks, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Interlocked.Increment(ref _waiterCount);
        try
        {
            return await new WaitingCall(dispatcher, calls, clock, call, Ticks.Add(clock.Now, maxWaitTicks)).RunAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiterCount);
        }
    }

    private async ValueTask<Answer<LimiterDecision>> CancellablyAsync(
        RemoteCall ask, Task<Answer<LimiterDecision>> asking, CancellationToken cancellationToken)
    {
        await CancellablyAsync(asking, ReturnAsync, cancellationToken).ConfigureAwait(false);
        return await asking.ConfigureAwait(false);

        async Task ReturnAsync()
        {
            var answer = await asking.ConfigureAwait(false);
            if (answer.Error is not null)
            {
                dispatcher.Late.Return(ask);
            }
            else if (answer.Value.Grant.Permits > 0)
            {
                await RunAsync(ask.Call, ReturnOp.OfUnseen(answer.Value), CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Lets a cancelled caller go. The call itself is not cancelled, because its result would then be unknown. The caller waits briefly for
    /// the result. Any permits taken are given back as soon as the result is known.
    /// </summary>
    private async Task CancellablyAsync(Task asking, Func<Task> giveBack, CancellationToken cancellationToken)
    {
        await asking.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!asking.IsCompleted)
        {
            var longest = Timeouts.OfStep(calls.Shares.Cancellation, calls.Time);
            var returning = ReturnAsync();
            dispatcher.Ops.Pending.Add(returning);
            await returning.WaitAsync(longest, calls.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new OperationCanceledException(cancellationToken);
        }

        await asking.ConfigureAwait(false);

        async Task ReturnAsync()
        {
            await asking.ConfigureAwait(false);
            await giveBack().ConfigureAwait(false);
        }
    }
}
