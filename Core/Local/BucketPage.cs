using System.ComponentModel;

namespace Throttle.Core.Local;

/// <summary>A page of the live buckets of a rule.</summary>
/// <param name="Buckets">The buckets. In a cluster they are ordered by key; on a single node they have no particular order.</param>
/// <param name="Next">The start of the next page; null on the last page.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BucketPage(IReadOnlyList<RuleDecision> Buckets, string? Next)
{
    /// <summary>The nodes of the cluster that did not answer in time, so that their buckets are missing. Empty on a single node.</summary>
    public IReadOnlyList<string> Silent { get; init; } = [];

    /// <summary>A sentence that says why the list may lack idle buckets; null if the storage can list them, or holds none.</summary>
    public string? Incomplete { get; init; }

    /// <summary>The stored balances by key, which can be negative, or rest under another limit; null if the engine stores none.</summary>
    internal IReadOnlyDictionary<string, long?>? Balances { get; init; }
}
