using System.ComponentModel;
using Throttle.Core.Budgets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Inline;

/// <summary>
/// Caches objects that are made from limits. A limit is validated when its object is made, and equal limits share one object. So an
/// endpoint that creates a new limit for each call only pays for a comparison.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CheckedLimits<T>(Func<LimiterSpec, T> make)
    where T : class
{
    // Most endpoints use few different limits. If callers choose more, the additional ones are validated again.
    private const int MaxCount = 10_000;
    private readonly RecentCache<LimiterSpec, T> _known = new(MemoryBudget.FitCache(MaxCount, bytesEach: 600));

    /// <summary>Returns the object for a limit.</summary>
    /// <exception cref="ArgumentException">The limit has numbers out of range; the message lists all of them.</exception>
    public T Of(LimiterSpec limit)
    {
        ArgumentNullException.ThrowIfNull(limit);
        return _known.Find(limit) ?? Make(limit);
    }

    private T Make(LimiterSpec limit)
    {
        var faults = RuleFields.FaultsOf(limit, "The limit of the call");
        return faults.Count == 0
            ? _known.Add(limit, make(limit))
            : throw new ArgumentException(string.Join(Environment.NewLine, faults), nameof(limit));
    }
}
