using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The result of a change to the rules.</summary>
/// <param name="IsConflict">Whether somebody else has changed the rules first, so that this change was refused.</param>
/// <param name="Rules">The current rules.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RuleEditReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleEditReply(
    [property: Id(0)] bool IsConflict,
    [property: Id(1)] RuleSetWire Rules);
