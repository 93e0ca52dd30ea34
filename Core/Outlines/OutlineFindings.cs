namespace Throttle.Core.Outlines;

/// <summary>The result of comparing an <see cref="ApplicationOutline"/> with the rules of a server.</summary>
/// <param name="Warnings">A sentence for each rule that covers only some paths of a handler.</param>
/// <param name="Skipped">The named rules that a GET of a page skips.</param>
internal sealed record OutlineFindings(IReadOnlyList<string> Warnings, IReadOnlySet<(string Page, string Rule)> Skipped)
{
    public static OutlineFindings None { get; } = new([], new HashSet<(string, string)>());
}
