using Throttle.Core.Rules;

namespace Throttle.Server.RuleFiles;

/// <summary>A report about a change or a fault of a watched rule file.</summary>
/// <param name="Current">The rules in force after the change.</param>
/// <param name="Error">The fault of the file, or null if it is valid.</param>
/// <param name="Message">The message. Several faults take several lines.</param>
public sealed record RuleFileReport(RuleSet Current, Exception? Error, string Message);
