namespace Throttle.Core.Rules;

/// <summary>Tells who made an edit, and why.</summary>
/// <param name="Author">The name of the person, the token or the program.</param>
/// <param name="Comment">The reason, at most <see cref="MaxCommentLength"/> characters without control characters; null for none.</param>
public sealed record EditNote(string Author, string? Comment = null)
{
    /// <summary>The longest comment, in characters.</summary>
    public const int MaxCommentLength = 500;

    /// <summary>The author of the rules with which a server or a cluster began.</summary>
    public static EditNote Start { get; } = new("start");

    /// <summary>The author of edits that were made in the rule file.</summary>
    public static EditNote File { get; } = new("file");

    /// <summary>The author of edits by a program that does not name another one.</summary>
    public static EditNote Program { get; } = new("program");

    /// <summary>The author of rules that a node still knew after the cluster's storage had lost them.</summary>
    public static EditNote Recovery { get; } = new("recovery");

    /// <summary>Whether a text can be a comment.</summary>
    public static bool IsComment(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Length <= MaxCommentLength && !text.Any(char.IsControl);
    }

    /// <summary>Returns the note for the history, where a purge would otherwise look like an edit that changed nothing.</summary>
    internal EditNote ForPurge(string ruleId)
    {
        var text = Comment is null ? $"purge of {ruleId}" : $"purge of {ruleId}: {Comment}";
        return this with { Comment = IsComment(text) ? text : $"purge of {ruleId}" };
    }
}
