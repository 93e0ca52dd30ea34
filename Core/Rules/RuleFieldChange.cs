using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>One changed field of a rule.</summary>
/// <param name="Name">The name of the field in rule files: <c>limit.capacity</c>, <c>match.path</c>.</param>
/// <param name="Old">The old value, or null when there was none.</param>
/// <param name="New">The new value, or null when it was removed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleFieldChange(string Name, string? Old, string? New)
{
    /// <summary><c>limit.capacity: 20 → 40</c></summary>
    public override string ToString() => $"{Name}: {Old ?? "(none)"} → {New ?? "(none)"}";
}
