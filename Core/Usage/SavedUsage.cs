using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>The saved state of a <see cref="UsageLedger"/>.</summary>
/// <param name="Since">The start of the counts, in ticks.</param>
/// <param name="FoldedThrough">The start of the latest count that was folded; 0 when there is none.</param>
/// <param name="Sources">The nodes that count or have counted, with the instant of their last report.</param>
/// <param name="Rows">The counts of each source by rule. A source that is not in the list stands for all folded counts.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SavedUsage(
    long Since,
    long FoldedThrough,
    IReadOnlyList<(UsageSource Source, long HeardAt)> Sources,
    IReadOnlyList<(string Rule, UsageSource Source, UsageCounts Counts)> Rows);
