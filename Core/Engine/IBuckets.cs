using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>The buckets behind a throttle. They are in this process, or in a cluster, where each bucket is a grain.</summary>
/// <remarks>
/// If a bucket cannot answer, the result is <see cref="Answer{TResult}.Failed"/>, not an exception. If the rules have changed since the
/// caller read them, the result may be <see cref="Answer{TResult}.Stale"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IBuckets
{
    /// <summary>How long a decision waits for its shadow rules, and on which clock; null if they answer without a message.</summary>
    internal (TimeSpan Longest, TimeProvider Time)? ShadowWait => null;

    /// <summary>Whether buckets are asked by messages, which can overtake each other, and whose answers can be lost.</summary>
    internal bool AreRemote => false;

    /// <summary>Whether a silo of version 0.4.0 runs. It counts each spelling of a key apart, so the others must do the same.</summary>
    internal bool HaveOlderOwner => false;

    /// <summary>
    /// Takes permits from one bucket without waiting, if the bucket can answer at once. This is the fast path for buckets in this process.
    /// </summary>
    /// <param name="call">The bucket and the permits.</param>
    /// <param name="decision">The limiter's answer, when true is returned.</param>
    /// <returns>Whether there is an answer. If not, no permits were taken; call <see cref="AcquireAsync"/> instead.</returns>
    bool TryAcquire(in BucketCall call, out LimiterDecision decision)
    {
        decision = default;
        return false;
    }

    /// <summary>Takes permits from one bucket.</summary>
    /// <param name="call">The bucket and the permits.</param>
    /// <param name="maxWaitTicks">The longest acceptable wait in ticks, 0 or more.</param>
    /// <param name="waitUntilDue">
    /// Whether to complete at the granted instant instead of at once. Cancelling then returns the permits.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    ValueTask<Answer<LimiterDecision>> AcquireAsync(
        BucketCall call, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken);

    /// <summary>
    /// Takes permits from each of several buckets without waiting. Each call is independent; calls to the same bucket are answered in
    /// order. Calls to remote buckets should travel together.
    /// </summary>
    /// <param name="calls">The buckets and the permits.</param>
    /// <param name="cancellationToken">Cancels the calls. Permits that were already taken are returned.</param>
    /// <returns>One answer for each call, in order.</returns>
    async ValueTask<Answer<LimiterDecision>[]> AcquireEachAsync(BucketCall[] calls, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(calls);
        cancellationToken.ThrowIfCancellationRequested();
        var answers = new Answer<LimiterDecision>[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            // Not cancelled halfway: no call waits, and the earlier ones have already taken permits.
            answers[i] = await AcquireAsync(calls[i], 0, waitUntilDue: false, CancellationToken.None).ConfigureAwait(false);
        }

        return answers;
    }

    /// <summary>
    /// Takes permits from several buckets, all or none. If a bucket fails and its rule says <see cref="Rules.OnError.Allow"/>, the other
    /// buckets still decide.
    /// </summary>
    /// <returns>
    /// One answer for each call, in order. If one refuses, the other answers show the state of their buckets, and no permits are taken.
    /// </returns>
    ValueTask<Answer<LimiterDecision>[]> AcquireAllAsync(
        BucketCall[] calls, long maxWaitTicks, bool waitUntilDue, CancellationToken cancellationToken);

    /// <summary>Runs an operation on one bucket.</summary>
    /// <typeparam name="TResult">The operation's result.</typeparam>
    /// <param name="call">The bucket. Its permits are ignored.</param>
    /// <param name="op">The operation.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The operation may still run.</param>
    ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken);

    /// <summary>The direct call for a whole request: it takes all permits or none, if all buckets answer at once.</summary>
    /// <returns>Whether there are answers. If not, no permits were taken.</returns>
    internal bool TryAcquireAll(ReadOnlySpan<BucketCall> calls, Span<Answer<LimiterDecision>> answers)
    {
        if (calls is not [{ Rule.Mode: RuleMode.Enforce }] || !TryAcquire(calls[0], out var decision))
        {
            return false;
        }

        answers[0] = new(decision);
        return true;
    }

    /// <summary>Answers a list of requests. Each bucket gets its calls in order. By default this uses the public members.</summary>
    /// <param name="all">Receives the answers.</param>
    /// <param name="requests">Those of its requests to answer.</param>
    /// <param name="cancellationToken">Lets the caller go. Its permits are returned.</param>
    /// <returns>Whether each request has all of its permits or none. If not, <see cref="AllOrNone"/> sees to that.</returns>
    internal async ValueTask<bool> AnswerAsync(BucketRequests all, Range[] requests, CancellationToken cancellationToken)
    {
        List<int>? singles = null;
        foreach (var request in requests)
        {
            var (start, count) = request.GetOffsetAndLength(all.Calls.Length);
            if (count == 1 && all.MaxWaitTicks == 0)
            {
                (singles ??= []).Add(start);
            }
            else if (count > 0)
            {
                if (singles?.Select(all.BucketOf).Intersect(all.PlacesOf(request).Select(all.BucketOf)).Any() == true)
                {
                    await AnswerSinglesAsync().ConfigureAwait(false);
                }

                var calls = count == all.Calls.Length ? all.Calls : all.Calls[request];
                var answers = await AcquireAllAsync(calls, all.MaxWaitTicks, waitUntilDue: false, cancellationToken).ConfigureAwait(false);
                answers.CopyTo(all.Answers, start);
            }
        }

        await AnswerSinglesAsync().ConfigureAwait(false);
        return true;

        async ValueTask AnswerSinglesAsync()
        {
            if (singles is { } places)
            {
                singles = null;
                all.CopyAnswers(await AcquireEachAsync([.. places.Select(i => all.Calls[i])], cancellationToken).ConfigureAwait(false), places);
            }
        }
    }

    /// <summary>Waits until all earlier requests have left a line. An outage or a cancellation only ends the wait.</summary>
    /// <param name="line">The name of the line.</param>
    /// <param name="patience">The longest wait, in real time.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The turn, even if it has not come; null if there are no turns.</returns>
    internal Task<ITurn?> TakeTurnAsync(string line, TimeSpan patience, CancellationToken cancellationToken) =>
        Task.FromResult<ITurn?>(null);

    /// <summary>Returns the permits of some calls, in this order.</summary>
    /// <returns>The states of their buckets afterwards, at the indexes of the calls.</returns>
    internal async Task<Answer<LimiterDecision>[]> ReturnAsync(BucketRequests all, List<int> places)
    {
        var states = new Answer<LimiterDecision>[all.Calls.Length];
        foreach (var i in places)
        {
            var returned = await RunAsync(all.Calls[i], ReturnOp.Of(all.Answers[i].Value), CancellationToken.None).ConfigureAwait(false);
            states[i] = returned.IsAnswered ? new(returned.Value.Present) : returned.Without<LimiterDecision>();
        }

        return states;
    }

    /// <summary>Returns the grant of a refund if this process has counted it locally; otherwise null.</summary>
    internal Grant? FindLocalGrant(BucketCall call, RefundOp refund) => null;

    /// <summary>Refunds a grant that <see cref="FindLocalGrant"/> has returned.</summary>
    internal Answer<RefundResult> RefundLocal(BucketCall call, RefundOp refund) => throw new NotSupportedException();
}
