using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>
/// Keeps a request on the bucket of its own spelling, such as <c>bearer T</c> or <c>/a/</c>, for as long as that bucket is in use.
/// </summary>
/// <remarks>
/// All spellings share a normal key. But versions up to 0.4.0 have stored balances and quotas under written keys, and a caller can name
/// such a key. A new spelling begins no such bucket, so a client gains nothing by it; see also <see cref="SeededKeys"/>.
/// </remarks>
internal sealed class WrittenKeys(IRules rules, IBuckets buckets, RequestMatcher matcher)
{
    /// <summary>Whether the key of any call is still to be chosen.</summary>
    public static bool AreOpen(ReadOnlySpan<BucketCall> calls)
    {
        foreach (ref readonly var call in calls)
        {
            if (call.WrittenKey is not null)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the calls of a request with their final keys; null if that needs a message, or a bucket has failed.</summary>
    public BucketCall[]? TryMatch(in ThrottleRequest request)
    {
        if (buckets.AreRemote)
        {
            return null;
        }

        var matching = MatchAsync(request, CancellationToken.None);
        return matching is { IsCompletedSuccessfully: true, Result: { Failed: null } chosen } ? chosen.Calls : null;
    }

    /// <summary>Returns the calls of a request for permits, with their final keys.</summary>
    public ValueTask<ChosenCalls> MatchAsync(in ThrottleRequest request, CancellationToken cancellationToken) =>
        MatchAsync(request, isFree: false, needsPermits: true, cancellationToken);

    /// <summary>The same for a refund, a start or a pause; see <see cref="RequestMatcher.Match"/>.</summary>
    public ValueTask<ChosenCalls> MatchEarlierAsync(in ThrottleRequest request, bool isFree, CancellationToken cancellationToken) =>
        MatchAsync(request, isFree, needsPermits: false, cancellationToken);

    private static ChosenCalls Collect(BucketCall[] calls, Answer<BucketCall[]>[] answers)
    {
        var known = new List<BucketCall>();
        var failed = new List<BucketCall>();
        var errors = new List<Answer<LimiterDecision>>();
        foreach (var (call, answer) in calls.Zip(answers))
        {
            if (answer.IsAnswered)
            {
                known.AddRange(answer.Value!);
            }
            else if (call.Rule.CountsLocally)
            {
                // All spellings then share one count in this process.
                known.Add(call with { WrittenKey = null });
            }
            else
            {
                failed.Add(call with { WrittenKey = null });
                errors.Add(answer.Without<LimiterDecision>());
            }
        }

        var unanswered = failed.Count == 0 ? null : new BucketRequests([.. failed], BucketRequests.One) { Answers = [.. errors] };
        return new([.. known.DistinctBy(call => call.Bucket)], unanswered);
    }

    private async ValueTask<ChosenCalls> MatchAsync(
        ThrottleRequest request, bool isFree, bool needsPermits, CancellationToken cancellationToken)
    {
        while (true)
        {
            var calls = matcher.Match(rules.Current, request, isFree);
            if (!AreOpen(calls))
            {
                return new(calls, Failed: null);
            }

            var spelled = new SpelledBuckets(buckets, matcher, request, cancellationToken) { NeedsPermits = needsPermits };
            var answers = await Task.WhenAll(calls.Select(spelled.ChooseAsync)).ConfigureAwait(false);
            if (!Array.Exists(answers, answer => answer.IsStale))
            {
                return Collect(calls, answers);
            }
        }
    }
}
