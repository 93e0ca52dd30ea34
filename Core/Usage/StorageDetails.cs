using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>The writes of a node to its storage in the last 10 minutes.</summary>
/// <param name="Writes">The number of writes, including failed ones.</param>
/// <param name="Errors">The number of failed writes.</param>
/// <param name="Latencies">How long the writes took, as counts for the buckets of <see cref="Usage.Latencies"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StorageDetails(long Writes, long Errors, long[] Latencies)
{
    /// <summary>A sentence that says why the store fails at present; null while it works.</summary>
    public string? Problem { get; init; }
}
