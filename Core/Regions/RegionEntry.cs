using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Throttle.Core.Regions;

/// <summary>The total number of permits that one node has granted from one bucket.</summary>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Key">The key of the bucket within the rule.</param>
/// <param name="Count">Identifies the count, 1 or more. Each count starts at zero, and keeps its number in every run of the node.</param>
/// <param name="Start">The version at which the count started, or 0 when it is older than this run of the node.</param>
/// <param name="Version">
/// The version of the latest change, at least <paramref name="Start"/>. Versions increase over all buckets of the node.
/// </param>
/// <param name="Consumed">The permits granted since the count started, 0 or more.</param>
/// <param name="Returned">The permits returned since the count started, 0 to <paramref name="Consumed"/>.</param>
/// <param name="Outstanding">
/// The permits that the node's own bucket is missing, whoever took them. A node that has not followed the count from its start takes over
/// at most this many.
/// </param>
[method: JsonConstructor]
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RegionEntry(
    string Rule, string Key, long Count, long Start, long Version, long Consumed, long Returned, long Outstanding);
