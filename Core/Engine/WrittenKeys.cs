using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Engine;

/// <summary>
/// Keeps a request on the bucket of its own spelling, such as <c>bearer T</c> or <c>/a/</c>, for as long as that bucket is in use.
/// </summary>
/// <remarks>
/// All spellings share a normal key. But versions up to 0.4.0 have stored balances and quotas under written keys, and a caller can name
/// such a key. A request never begins such a bucket, so a client gains nothing by a new spelling.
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

        var matching = MatchAsync(request, isFree: false, CancellationToken.None);
        return matching is { IsCompletedSuccessfully: true, Result: { Failed: null } chosen } ? chosen.Calls : null;
    }

    /// <summary>Returns the calls of a request with their final keys; see <see cref="RequestMatcher.Match"/>.</summary>
    public async ValueTask<ChosenCalls> MatchAsync(ThrottleRequest request, bool isFree, CancellationToken cancellationToken)
    {
        while (true)
        {
            var calls = matcher.Match(rules.Current, request, isFree);
            if (!AreOpen(calls))
            {
                return new(calls, Failed: null);
            }

            var answers = await Task.WhenAll(calls.Select(call => IsInUseAsync(call, cancellationToken))).ConfigureAwait(false);
            if (!Array.Exists(answers, answer => answer.IsStale))
            {
                return Choose(calls, answers);
            }
        }
    }

    /// <summary>Asks the rule and its overflow targets, because they pay under one key.</summary>
    private async Task<Answer<bool>> IsInUseAsync(BucketCall call, CancellationToken cancellationToken)
    {
        if (call.WrittenKey is not { } written)
        {
            return new(false);
        }

        foreach (var index in call.Set.ChainOf(call.Index))
        {
            var bucket = new BucketCall(call.Set, index, written, 0).By(null);
            var standing = await buckets.RunAsync(bucket, new StandingOp(), cancellationToken).ConfigureAwait(false);
            if (!standing.IsAnswered)
            {
                return standing.Without<bool>();
            }

            if (standing.Value is { IsUsed: true })
            {
                return new(true);
            }
        }

        return new(false);
    }

    private ChosenCalls Choose(BucketCall[] calls, Answer<bool>[] answers)
    {
        var known = new List<BucketCall>();
        var failed = new List<BucketCall>();
        var errors = new List<Answer<LimiterDecision>>();
        foreach (var (call, answer) in calls.Zip(answers))
        {
            if (answer.IsAnswered)
            {
                known.Add(answer.Value ? matcher.Spellings.WithKey(call, call.WrittenKey!) : call with { WrittenKey = null });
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
}
