namespace Throttle.Core.Usage;

/// <summary>The answers of the nodes to one question.</summary>
/// <typeparam name="TReport">The type of an answer.</typeparam>
/// <param name="Reports">The answers.</param>
/// <param name="Silent">The names of the nodes that did not answer in time.</param>
public sealed record NodeReports<TReport>(IReadOnlyList<TReport> Reports, IReadOnlyList<string> Silent);
