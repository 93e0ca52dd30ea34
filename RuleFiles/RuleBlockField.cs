namespace Throttle.Server.RuleFiles;

/// <summary>The lines of a field of a rule, with the comments above it, counted from 0.</summary>
/// <param name="Name">The field's name.</param>
/// <param name="Start">The first comment above the field.</param>
/// <param name="NameLine">The line of the field's name.</param>
/// <param name="End">The line after the last line of the field.</param>
internal sealed record RuleBlockField(string Name, int Start, int NameLine, int End);
