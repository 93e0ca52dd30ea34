using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>Tells which version of the rules each node of a cluster uses.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRuleVersions
{
    /// <summary>Returns one entry for each node that currently takes requests, ordered by name.</summary>
    /// <param name="cancellationToken">
    /// Limits the time. Nodes that have not answered by then have no version; no exception is thrown.
    /// </param>
    ValueTask<IReadOnlyList<NodeRules>> GetAsync(CancellationToken cancellationToken = default);
}
