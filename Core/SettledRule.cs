using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Rules;

namespace Throttle.Core;

/// <summary>What became of a hold under one rule when it was settled; see <see cref="IThrottle.SettleAsync"/>.</summary>
/// <param name="Rule">The rule.</param>
/// <param name="Key">The key of the rule's bucket.</param>
/// <param name="Settlement">
/// What the request cost there; null if the bucket does not know the hold, because its time is over, or if there is an error.
/// </param>
/// <param name="Remaining">The permits that are left in the bucket.</param>
/// <param name="Error">The reason why the bucket could not be asked, or null.</param>
public readonly record struct SettledRule(Rule Rule, string Key, Settlement? Settlement, long Remaining, Failure? Error)
{
    /// <summary>Whether the hold was settled before. The settlement is then the first one, and nothing has changed.</summary>
    /// <remarks>In a cluster, that may have been an earlier attempt of this very call, whose answer was lost.</remarks>
    public bool IsRepeated { get; init; }
}
