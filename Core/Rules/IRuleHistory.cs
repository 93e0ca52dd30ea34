using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>The last versions of the rules, up to <see cref="MaxVersions"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRuleHistory
{
    /// <summary>The most versions that are kept.</summary>
    const int MaxVersions = 1_000;

    /// <summary>Lists versions, the newest first.</summary>
    /// <param name="before">Only versions with smaller numbers; null to begin with the newest.</param>
    /// <param name="limit">The most versions to return, 1 to <see cref="MaxVersions"/>.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    ValueTask<IReadOnlyList<RuleVersion>> ListAsync(long? before, int limit, CancellationToken cancellationToken = default);

    /// <summary>Returns the rules of a version; null if it is not kept.</summary>
    ValueTask<PastRules?> FindAsync(long version, CancellationToken cancellationToken = default);
}
