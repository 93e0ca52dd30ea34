namespace Throttle.Core.Local;

/// <summary>Lists the live buckets of a rule: those that do not equal a fresh one. The server also lists stored ones.</summary>
public interface IBucketList
{
    /// <summary>The maximum number of buckets on a page.</summary>
    const int MaxPage = 1_000;

    /// <summary>
    /// Returns one page. The work for a page is limited. So a page may have fewer buckets than asked for, even none, although more pages
    /// follow. On a single node, buckets that are added, removed or moved in memory between two pages may be missing or appear twice.
    /// </summary>
    /// <param name="ruleId">The rule.</param>
    /// <param name="after">Null for the first page, or the <see cref="BucketPage.Next"/> of the previous page.</param>
    /// <param name="limit">The maximum number of buckets, 1 to <see cref="MaxPage"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The page, or null when there is no such rule.</returns>
    /// <exception cref="FormatException"><paramref name="after"/> did not come from a previous page.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The limit is out of range.</exception>
    ValueTask<BucketPage?> ListAsync(string ruleId, string? after, int limit, CancellationToken cancellationToken = default);

    /// <summary>Returns one page of the balances that rest because no rule has their buckets; null if this engine cannot list them.</summary>
    /// <remarks>The page has a bucket for each key, and the balances in <see cref="BucketPage.Standings"/>.</remarks>
    internal ValueTask<BucketPage?> ListRestingAsync(string bucketsId, string? after, int limit, CancellationToken cancellationToken) => default;

    /// <summary>Throws if the rule is null or the limit is out of range.</summary>
    static void Check(string ruleId, int limit)
    {
        ArgumentNullException.ThrowIfNull(ruleId);
        if (limit is < 1 or > MaxPage)
        {
            throw new ArgumentOutOfRangeException(nameof(limit), limit, $"limit is {limit}; use 1 to {MaxPage}.");
        }
    }
}
