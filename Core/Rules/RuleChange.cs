using System.ComponentModel;

namespace Throttle.Core.Rules;

/// <summary>The differences between two versions of a rule.</summary>
/// <param name="Id">The id of the rule.</param>
/// <param name="Fields">The fields that differ, at least one.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleChange(string Id, IReadOnlyList<RuleFieldChange> Fields);
