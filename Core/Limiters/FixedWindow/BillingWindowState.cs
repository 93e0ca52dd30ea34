using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The state of a bucket whose months start on a billing day.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public struct BillingWindowState
{
    /// <summary>The <see cref="GuessedAt"/> of a period that a change of the limit has started, not a request.</summary>
    internal const long ByChange = 0;

    /// <summary>The latest instant that the bucket has seen, in ticks.</summary>
    internal long Last { get; set; }

    /// <summary>The start of the period.</summary>
    internal long Start { get; set; }

    /// <summary>The end of the period; 0 if the bucket has had none.</summary>
    internal long End { get; set; }

    /// <summary>The start of the month that ends with the period. It is before <see cref="Start"/> only after a change of the cycle.</summary>
    internal long MonthStart { get; set; }

    /// <summary>The permits taken in the period.</summary>
    internal long Used { get; set; }

    /// <summary>The permits reserved in the next period.</summary>
    internal long Reserved { get; set; }

    /// <summary>The cycle of the period. Its day is always known.</summary>
    internal BillingCycle Cycle { get; set; }

    /// <summary>Whether no period is known before this one.</summary>
    internal bool IsFirst { get; set; }

    /// <summary>The instant of the first use, if the first period was started without a billing day; otherwise null.</summary>
    internal long? GuessedAt { get; set; }
}
