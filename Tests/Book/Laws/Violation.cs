namespace Throttle.Testing.Book.Laws;

/// <summary>A broken law.</summary>
/// <param name="Text">The disagreement, in words.</param>
/// <param name="Steps">The steps of the run, with their answers.</param>
public sealed record Violation(string Text, IEnumerable<string> Steps);
