using Throttle.Core.Buckets.Ops;

namespace Throttle.Core.Local;

/// <summary>A page of the live buckets of a rule.</summary>
/// <param name="Buckets">The buckets. In a cluster they are ordered by key; on a single node they have no particular order.</param>
/// <param name="Next">The start of the next page; null on the last page.</param>
public sealed record BucketPage(IReadOnlyList<RuleDecision> Buckets, string? Next)
{
    /// <summary>The nodes of the cluster that did not answer in time, so that their buckets are missing. Empty on a single node.</summary>
    public IReadOnlyList<string> Silent { get; init; } = [];

    /// <summary>A sentence that says why the list may lack idle buckets; null if the storage can list them, or holds none.</summary>
    public string? Incomplete { get; init; }

    /// <summary>The balances and the use by key; null if the engine tells none.</summary>
    internal IReadOnlyDictionary<string, Standing?>? Standings { get; init; }

    internal static BucketPage Of(List<ListedBucket> rows, string? next) => new(rows.ConvertAll(row => row.Shown), next)
    {
        Standings = rows.ToDictionary(row => row.Shown.Key, row => row.Standing, StringComparer.Ordinal),
    };
}
