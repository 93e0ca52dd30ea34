using System.Collections.Concurrent;
using Throttle.Core;
using Throttle.Core.Failures;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Throttle.Testing;

/// <summary>
/// Adds the recent answers by <c>on-error</c> to the message of a failed test. An assertion on <c>IsAllowed</c>, a count or a status would
/// otherwise hide why the bucket did not answer.
/// </summary>
/// <param name="runner">Receives the results of the tests.</param>
public sealed class DecisionErrors(IMessageSink runner) : LongLivedMarshalByRefObject, IMessageSink
{
    private const int MostShown = 10;

    // A result arrives here only after its test has cleaned up.
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<(string? Rule, FailureReason? Reason), (RuleDecision Answer, long At)> _latest = new();

    /// <summary>Keeps the latest answer of each rule and reason.</summary>
    public void Note(RuleDecision answer) => _latest[(answer.Rule?.Id, answer.Error?.Reason)] = (answer, TimeProvider.System.GetTimestamp());

    public bool OnMessage(IMessageSinkMessage message) => runner.OnMessage(message is ITestFailed failed ? Explain(failed) : message);

    private ITestFailed Explain(ITestFailed failed)
    {
        var recent = TimeSpan.FromSeconds((double)failed.ExecutionTime) + Slack;
        var lines = _latest.Values
            .Where(entry => TimeProvider.System.GetElapsedTime(entry.At) <= recent)
            .OrderByDescending(entry => entry.At)
            .Take(MostShown)
            .Select(entry => $"\n  {entry.Answer}")
            .ToList();
        if (lines.Count == 0)
        {
            return failed;
        }

        string[] messages = [.. failed.Messages];
        messages[0] += $"\nDecisions with an error, of this test or of one beside it:{string.Concat(lines)}";
        return new TestFailed(
            failed.Test, failed.ExecutionTime, failed.Output, failed.ExceptionTypes, messages, failed.StackTraces, failed.ExceptionParentIndices);
    }
}
