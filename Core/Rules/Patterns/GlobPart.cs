namespace Throttle.Core.Rules.Patterns;

/// <summary>One part of a glob.</summary>
/// <param name="Kind">What it matches.</param>
/// <param name="Character">The character, where it is one.</param>
/// <param name="Parameter">The name of the parameter that starts here. The next part is the rest of its value.</param>
internal readonly record struct GlobPart(GlobPartKind Kind, char Character = '\0', string? Parameter = null);
