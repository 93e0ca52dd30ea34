using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Usage;

namespace Throttle.Server.Http;

/// <summary><c>GET /v1/search</c>: finds a customer under all rules.</summary>
internal sealed class SearchEndpoint(
    IThrottle throttle, IRules rules, ThrottleApiOptions options, IBucketList? list = null, IWorkQueues? queues = null, IRecentDecisions? recent = null)
{
    private const int KeysOfNode = 20_000;
    private static readonly UsageOutcome[] Counted = [UsageOutcome.Allowed, UsageOutcome.Refused, UsageOutcome.ShadowRefused, UsageOutcome.Error];

    /// <summary>Finds the buckets, queues, overrides and recent decisions of a customer under all rules</summary>
    /// <remarks>
    /// It takes no permits. Each rule normalizes the value as it does for a request. A rule with several key attributes is scanned for keys that
    /// have the value as one part. The search ends after 20 seconds, and names the rules that it did not finish.
    /// </remarks>
    /// <param name="key">A whole key, or the value of one key attribute.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<Ok<Bodies.SearchResult>> FindAsync(string? key, CancellationToken cancellationToken)
    {
        KeyLength.Check(key ?? throw new ApiProblemException(ApiProblem.InvalidField("key", "missing", "a key, or one part of it")), "The key");
        var (set, now) = (rules.Current, options.Clock.GetUtcNow().UtcTicks);
        var customer = new CustomerKeys(set, key, null);
        var tops = recent is null ? [] : await Task.WhenAll(Counted.Select(outcome => recent.GetTopAsync(null, outcome, KeysOfNode, cancellationToken).AsTask())).ConfigureAwait(false);
        var named = rules.Overrides.InForce(now).Where(own => customer.HasPattern(own.Rule, own.Key)).ToList();
        var (keys, incomplete) = await new KeySearch(throttle, list, queues, customer, options.Clock).RunAsync(RecentOf(tops, customer), named, cancellationToken).ConfigureAwait(false);
        var overrides = named.Concat(keys.Select(found => found.Override?.Value).OfType<KeyOverride>())
            .Select(own => own with { Rule = set.RuleIdOf(own.Rule) })
            .DistinctBy(own => (own.Rule, own.Key))
            .OrderBy(own => own.Rule, StringComparer.Ordinal).ThenBy(own => own.Key, StringComparer.Ordinal).ToList();
        return TypedResults.Ok(new Bodies.SearchResult(
            named.Count > 0 || keys.Exists(found => found.Used || found.Recent is not null || found.Override?.Value.Key == KeyPattern.Write(found.Key)),
            keys.Take(KeySearch.MaxKeys),
            overrides.Take(KeySearch.MaxKeys).Select(own => Bodies.Override.Under(set, own)),
            incomplete.Concat(keys.Skip(KeySearch.MaxKeys).Select(found => found.Rule))
                .Union(overrides.Skip(KeySearch.MaxKeys).Select(own => own.Rule), StringComparer.Ordinal).Order(StringComparer.Ordinal),
            tops.MaxBy(top => top.Silent.Count) is { } worst ? Bodies.AskedNodes.Of(worst) : null));
    }

    private static ILookup<string, Bodies.FoundKey> RecentOf(NodeReports<TopReport>[] tops, CustomerKeys customer)
    {
        var set = customer.Rules;
        var whole = set.Rules.Select(rule => (rule.Id, rule.NormalizeKey(customer.Value))).ToHashSet();
        var counts = Array.ConvertAll(tops, top => top.Reports.SelectMany(report => report.Rules).SelectMany(rule => rule.Keys)
            .Where(seen => whole.Contains((seen.Rule, seen.Key)) || customer.Has(seen.Rule, seen.Key))
            .ToLookup(seen => (seen.Rule, seen.Key), seen => Math.Max(1, seen.Count - seen.Error)));
        return counts.SelectMany(outcome => outcome.Select(group => group.Key)).Distinct().ToLookup(
            name => name.Rule,
            name => new Bodies.FoundKey(name.Rule, name.Key, new(counts[0][name].Sum(), counts[1][name].Sum(), counts[2][name].Sum(), counts[3][name].Sum())),
            StringComparer.Ordinal);
    }
}
