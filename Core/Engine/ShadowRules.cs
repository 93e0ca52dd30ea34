using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>
/// Asks the shadow rules of requests. Each takes the permits that it would take if it were the only enforced rule, but only for a request that the
/// enforced rules allow. It never changes a decision, and delays it only briefly.
/// </summary>
internal sealed class ShadowRules(IBuckets buckets, AllOrNone allOrNone, DecisionMaker decisions)
{
    // The calls that nobody waits for any more.
    private int _late;

    /// <summary>Stands in for an answer that nobody waited for. It is compared by reference.</summary>
    public static Failure Late { get; } = Failure.Of(FailureReason.NoAnswer);

    public static bool IsShadow(BucketCall call) => call.Rule.Mode == RuleMode.Shadow;

    /// <summary>Answers requests that have shadow rules.</summary>
    /// <param name="all">The requests.</param>
    /// <param name="enforce">Answers the same requests by their enforced rules.</param>
    public async ValueTask AnswerAsync(BucketRequests all, Func<BucketRequests, Task> enforce)
    {
        var (enforcedPlaces, shadowPlaces) = (all.Where(i => !IsShadow(all.Calls[i])), all.Where(i => IsShadow(all.Calls[i])));
        var (enforced, shadows) = (all.Only(enforcedPlaces), all.Only(shadowPlaces));
        var deciding = enforce(enforced);
        var asking = buckets.ShadowWait is not null && all is { Once: null, MaxWaitTicks: 0 } ? AskAlongAsync(shadows, enforced, deciding) : null;
        await deciding.ConfigureAwait(false);
        all.CopyAnswers(enforced.Answers, enforcedPlaces);

        asking ??= Task.WhenAll(WithOutcome(shadows, enforced).Select(call => AskAfterAsync(shadows, call.Place, call.IsTaken)));
        if (await IsInTimeAsync(asking).ConfigureAwait(false))
        {
            // If a rule was removed during the call, it must not affect the answer.
            await asking.ConfigureAwait(false);
            var removed = Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.RulesDiffer));
            all.CopyAnswers(Array.ConvertAll(shadows.Answers, answer => answer.IsStale ? removed : answer), shadowPlaces);
        }
        else
        {
            shadowPlaces.ForEach(i => all.Answers[i] = Answer<LimiterDecision>.Failed(Late));
            _ = CountLateAsync(shadows, enforced, asking);
        }
    }

    private static IEnumerable<(int Place, bool IsTaken)> WithOutcome(BucketRequests shadows, BucketRequests enforced) =>
        shadows.Requests.Zip(enforced.Requests).SelectMany(request => shadows.PlacesOf(request.First).Select(i => (i, !enforced.IsRefused(request.Second))));

    /// <summary>Asks while the enforced rules decide, which saves a round trip. The permits of refused and cancelled requests then go back.</summary>
    private async Task AskAlongAsync(BucketRequests shadows, BucketRequests enforced, Task deciding)
    {
        await buckets.AnswerAsync(shadows, shadows.Requests, CancellationToken.None).ConfigureAwait(false);
        await deciding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var taken = WithOutcome(shadows, enforced).ToLookup(call => call.IsTaken && deciding.IsCompletedSuccessfully, call => call.Place);
        var returned = await allOrNone.ReturnAsync(shadows, [.. taken[false]]).ConfigureAwait(false);
        Range[] again = [.. taken[true].Where(i => shadows.IsRefusal(i) && returned.ContainsKey(shadows.BucketOf(i))).Select(i => i..(i + 1))];
        await buckets.AnswerAsync(shadows, again, CancellationToken.None).ConfigureAwait(false);
    }

    private async Task AskAfterAsync(BucketRequests shadows, int place, bool isTaken)
    {
        var call = shadows.Calls[place];
        var wait = call.Rule.Limit is ConcurrencySpec ? 0 : shadows.MaxWaitTicks;
        shadows.Answers[place] = await (!isTaken ? buckets.RunAsync(call, new PeekOp(call.Permits, wait), CancellationToken.None)
            : shadows.Once?.AcquireAsync(call, wait, CancellationToken.None) ?? buckets.AcquireAsync(call, wait, waitUntilDue: false, CancellationToken.None))
            .ConfigureAwait(false);
    }

    /// <summary>Waits for as long as a healthy bucket needs. While any has taken longer, nobody waits for shadow rules at all.</summary>
    private async ValueTask<bool> IsInTimeAsync(Task asking)
    {
        if (asking.IsCompleted || buckets.ShadowWait is not var (longest, time))
        {
            return true;
        }

        var isWaitedFor = Volatile.Read(ref _late) == 0;
        var watching = WatchAsync();
        if (isWaitedFor)
        {
            await watching.ConfigureAwait(false);
        }

        return asking.IsCompleted;

        async Task WatchAsync()
        {
            await asking.WaitAsync(longest, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!asking.IsCompleted)
            {
                Interlocked.Increment(ref _late);
                _ = asking.ContinueWith(
                    _ => Interlocked.Decrement(ref _late), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            }
        }
    }

    /// <summary>Counts answers that come after the decision. Their leases end at once, because the caller does not know them.</summary>
    private async Task CountLateAsync(BucketRequests shadows, BucketRequests enforced, Task asking)
    {
        await asking.ConfigureAwait(false);
        foreach (var (i, isTaken) in WithOutcome(shadows, enforced).Where(call => !shadows.Answers[call.Place].IsStale))
        {
            decisions.Count([shadows.Calls[i]], [shadows.Answers[i]], isTaken, once: null);
            if (isTaken && shadows.Answers[i].Value is { Grant.LeaseId: var lease } granted && lease != default)
            {
                _ = buckets.RunAsync(shadows.Calls[i], ReturnOp.Of(granted), CancellationToken.None).AsTask();
            }
        }
    }
}
