namespace Throttle.Server.RuleFiles;

/// <summary>The lines of a rule in its file, counted from 0. The ends are exclusive.</summary>
/// <param name="Start">The first line after the previous rule.</param>
/// <param name="AttachedStart">The first comment directly above the rule, without a blank line in between.</param>
/// <param name="DashLine">The line of the rule's dash.</param>
/// <param name="End">The line after the last line of the rule.</param>
/// <param name="KeyColumn">The column of the rule's fields.</param>
/// <param name="Fields">The rule's fields in order; none if several fields share a line.</param>
internal sealed record RuleBlock(int Start, int AttachedStart, int DashLine, int End, int KeyColumn, List<RuleBlockField> Fields);
