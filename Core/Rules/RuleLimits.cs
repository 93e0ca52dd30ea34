using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Rules;

/// <summary>The maximum sizes of a set of rules, all inclusive.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RuleLimits
{
    /// <summary>The most rules in one set.</summary>
    public const int MaxRules = 100_000;

    /// <summary>The longest rule id, in characters.</summary>
    public const int MaxIdLength = 100;

    /// <summary>The most conditions in one rule.</summary>
    public const int MaxConditions = 32;

    /// <summary>The most patterns in one condition, not counting addresses and networks.</summary>
    public const int MaxPatterns = 1_000;

    /// <summary>The most patterns in one condition, with its addresses and networks.</summary>
    internal const int MaxNetworks = 50_000;

    /// <summary>The most key attributes in one rule.</summary>
    public const int MaxKeyAttributes = 32;

    /// <summary>The most rules that one rule can replace; see <see cref="Rule.InsteadOf"/>.</summary>
    public const int MaxReplacedRules = 100;

    /// <summary>The most plans of one rule; see <see cref="Rule.Plans"/>.</summary>
    public const int MaxPlans = 100;

    /// <summary>The longest attribute name, in characters.</summary>
    public const int MaxAttributeNameLength = AttributeName.MaxLength;

    /// <summary>The longest pattern, in characters.</summary>
    public const int MaxPatternLength = 1_024;
}
