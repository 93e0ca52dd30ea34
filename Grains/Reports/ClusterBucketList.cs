using Throttle.Client;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Membership;
using Throttle.Grains.Shards;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Reports;

/// <summary>Lists the buckets of a cluster. A bucket in memory reports its own state, and any other is read from its record.</summary>
internal sealed class ClusterBucketList(HostSearch search, SiloContext context, IStoredBuckets? stored = null) : IBucketList, IKeyList
{
    // The number of buckets to ask at once.
    private const int AskedTogether = 100;

    // The last key of a page comes back in a URL, where a character can take nine bytes. So a page ends with a short key if it has one.
    private const int ShortKeyLength = 800;

    private const string OnlyInMemory = "The list may lack idle buckets, because the storage cannot list its records. "
        + "Give a silo AddThrottleRedisStorage, or a server --data, --redis or --postgres.";

    /// <inheritdoc/>
    /// <remarks>
    /// Pages follow the order of the keys. A bucket that moves to another silo or to storage between two pages is therefore neither missing nor
    /// listed twice. If the store cannot be scanned, the list leaves out buckets that exist only there.
    /// </remarks>
    public async ValueTask<BucketPage?> ListAsync(string ruleId, string? after, int limit, CancellationToken cancellationToken = default)
    {
        IBucketList.Check(ruleId, limit);
        var set = context.Rules.Current;
        return set.IndexOf(ruleId) is >= 0 and var index ? await ListAsync(set, set.Rules[index], after, limit, cancellationToken).ConfigureAwait(false) : null;
    }

    async ValueTask<BucketPage?> IBucketList.ListRestingAsync(string bucketsId, string? after, int limit, CancellationToken cancellationToken) => stored is null
        ? null
        : await ListAsync(context.Rules.Current, PlacedRule.Removed(bucketsId).Rule, after, limit, cancellationToken).ConfigureAwait(false);

    public async Task<(string[] Keys, string? Next, bool IsWhole)> ListKeysAsync(Rule rule, string? after, CancellationToken cancellationToken)
    {
        var (keys, _, silent) = await KeysAsync(rule, after, IBucketList.MaxPage, cancellationToken).ConfigureAwait(false);
        return (keys, keys.Length < IBucketList.MaxPage ? null : keys[^1], silent.Length == 0 && !MayMissStored(rule));
    }

    private bool MayMissStored(Rule rule) => stored is null && rule.IsPersisted();

    private async Task<(string[] Keys, HashSet<string> Live, string[] Silent)> KeysAsync(Rule rule, string? after, int limit, CancellationToken cancellationToken)
    {
        var kept = stored is null ? [] : await stored.KeysAsync(rule, after, limit, cancellationToken).ConfigureAwait(false);
        var (live, silent) = await search.FindAsync(agent => agent.ListBucketsAsync(rule.BucketsId, after, limit), SiloAgents.Patience, cancellationToken)
            .ConfigureAwait(false);
        var keys = live.Union(kept, StringComparer.Ordinal).Order(StringComparer.Ordinal).Take(limit).ToArray();
        return (keys, live, Array.ConvertAll(silent, silo => silo.ToParsableString()));
    }

    private async Task<BucketPage> ListAsync(RuleSet set, Rule rule, string? after, int limit, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadPageAsync(set, rule, after, limit, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new FailureException(context.Failures.Tell(FailureReason.Storage, rule.Id, e));
        }
    }

    private async Task<BucketPage> ReadPageAsync(RuleSet set, Rule rule, string? after, int limit, CancellationToken cancellationToken)
    {
        var (keys, live, silent) = await KeysAsync(rule, after, limit, cancellationToken).ConfigureAwait(false);
        var next = keys.Length < limit ? null : Array.FindLast(keys, key => key.Length <= ShortKeyLength) ?? keys[^1];
        keys = next is null ? keys : keys[..(Array.IndexOf(keys, next) + 1)];
        var rows = new List<ListedBucket>(keys.Length);
        foreach (var some in keys.Chunk(AskedTogether))
        {
            var found = await Task.WhenAll(some.Select(key => ShowAsync(set, rule, key, live.Contains(key), cancellationToken))).ConfigureAwait(false);
            rows.AddRange(found.Where(row => row.IsWorthListing));
        }

        return BucketPage.Of(rows, next) with { Silent = silent, Incomplete = MayMissStored(rule) ? OnlyInMemory : null };
    }

    /// <summary>The record of a quota in memory is written ahead, so only its owner knows the use.</summary>
    private async Task<ListedBucket> ShowAsync(RuleSet set, Rule rule, string key, bool isLive, CancellationToken cancellationToken)
    {
        if (isLive && set.IndexOf(rule.Id) >= 0)
        {
            return await AskAsync(rule, key, cancellationToken).ConfigureAwait(false);
        }

        return (stored is null ? null : await stored.ShowAsync(set, rule, key).ConfigureAwait(false)) ?? default;
    }

    private async Task<ListedBucket> AskAsync(Rule rule, string key, CancellationToken cancellationToken)
    {
        try
        {
            var grain = context.Grains.GetBucketGrain(rule.Limit, rule.BucketsId, key);
            var standing = await grain.RunAsync(new StandingOp(), cancellationToken: cancellationToken).ConfigureAwait(false);
            if (standing.Error is { } failure)
            {
                return new(new(rule, key, failure));
            }

            return ListedBucket.Of(rule, key, standing.Value)!.Value;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            return new(new(rule, key, context.Failures.Tell(FailureReason.OwnerUnreachable, rule.Id, e)));
        }
    }
}
