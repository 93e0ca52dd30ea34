using Microsoft.AspNetCore.Http;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Server.Http;

/// <summary>Lists the buckets of a rule, or the balances of a removed one.</summary>
internal sealed class BucketListing(IThrottle throttle, IRules rules, IBucketList? list, IRuleHistory? history)
{
    private const int DefaultPage = 100;

    /// <summary>Returns one page.</summary>
    /// <exception cref="ApiProblemException">A parameter is invalid, or there is no such rule.</exception>
    public async Task<Bodies.BucketPage> ListAsync(HttpContext context, string rule, string? limit, string? after)
    {
        if (list is null)
        {
            throw rules.Current.IndexOf(rule) < 0
                ? BucketPath.NoSuchRule(rule)
                : new ApiProblemException(501, "not-listed", "This host cannot list its buckets; use a key, as in /v1/buckets/RULE/KEY.");
        }

        var (most, cancellationToken) = ((int)(QueryNames.Number("limit", limit, 1, IBucketList.MaxPage) ?? DefaultPage), context.RequestAborted);
        try
        {
            if (await list.ListAsync(rule, after, most, cancellationToken).ConfigureAwait(false) is not { } page)
            {
                // The buckets may have belonged to other rules in the meantime, so a token for only some rules must not see them.
                return (context.HasLimitedToken() ? null : await ListRestingAsync(rule, after, most, cancellationToken).ConfigureAwait(false))
                    ?? throw BucketPath.NoSuchRule(rule);
            }

            return BodyOf(rule, page, await Task.WhenAll(page.Buckets.Select(bucket => BodyOfAsync(page, bucket, cancellationToken))).ConfigureAwait(false));
        }
        catch (FormatException)
        {
            throw new ApiProblemException(ApiProblem.InvalidField("after", $"'{after}'", "the field next of the previous page"));
        }
    }

    private static Bodies.BucketPage BodyOf(string rule, BucketPage page, IEnumerable<Bodies.Bucket> buckets) =>
        new(rule, buckets, page.Next, page.Silent.Count > 0 ? page.Silent : null, page.Incomplete);

    /// <returns>Null if neither the history nor a bucket knows the id, or if another rule has its buckets now.</returns>
    private async Task<Bodies.BucketPage?> ListRestingAsync(string rule, string? after, int limit, CancellationToken cancellationToken)
    {
        if (RuleFields.IdFaultOf(rule) is not null)
        {
            return null;
        }

        var removed = await RemovedRules.FindAsync(history, rule, cancellationToken).ConfigureAwait(false);
        var bucketsId = removed?.BucketsId ?? rule;
        if (rules.Current.IndexOfBuckets(bucketsId) >= 0
            || await list!.ListRestingAsync(bucketsId, after, limit, cancellationToken).ConfigureAwait(false) is not { } page
            || (removed is null && after is null && page is { Buckets: [], Next: null }))
        {
            return null;
        }

        var buckets =
            from bucket in page.Buckets
            let balance = page.Standings?.GetValueOrDefault(bucket.Key)?.Balance
            where balance is not null || bucket.Error is not null
            let remaining = balance < 0 ? 0 : balance
            select new Bodies.Bucket(rule, bucket.Key, RuleMode.Off, CreditsSpec.Definition.Name, null, remaining, null, null, bucket.Error?.ToString())
            {
                Balance = balance,
            };
        return BodyOf(rule, page, buckets);
    }

    private async Task<Bodies.Bucket> BodyOfAsync(BucketPage page, RuleDecision bucket, CancellationToken cancellationToken)
    {
        // An application's own list tells no standings.
        var standing = page.Standings is null
            ? await throttle.StandingOfAsync(bucket, cancellationToken).ConfigureAwait(false)
            : page.Standings.GetValueOrDefault(bucket.Key);
        return Bodies.Bucket.Of(bucket, standing);
    }
}
