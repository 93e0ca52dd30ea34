namespace Throttle.Server.RuleFiles;

/// <summary>A comment of a rule file.</summary>
/// <param name="Line">The line of the comment, counted from 0.</param>
/// <param name="Text">The text of the comment, including the number sign.</param>
/// <param name="IsBeside">Whether the comment follows other text on its line.</param>
internal sealed record RuleComment(int Line, string Text, bool IsBeside);
