using System.Collections.Concurrent;
using System.ComponentModel;

namespace Throttle.Core.Failures;

/// <summary>
/// Assigns ids to failures and logs them, at most once a minute for each kind. Failures of one kind within a minute share the id of the log
/// entry.
/// </summary>
/// <param name="write">Writes a log entry: the failure, the rule or bucket, and the exception.</param>
/// <param name="time">Measures the minute.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FailureLog(Action<Failure, string, Exception> write, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<(FailureReason Reason, Type Type), Line> _lines = new();

    /// <summary>Logs an exception, unless one of the same kind was logged within the last minute.</summary>
    /// <param name="reason">The reason that callers may know.</param>
    /// <param name="whose">The rule or the bucket.</param>
    /// <param name="thrown">The exception, for the log only.</param>
    /// <returns>The failure to return to callers. The log has the same id.</returns>
    public Failure Tell(FailureReason reason, string whose, Exception thrown)
    {
        ArgumentNullException.ThrowIfNull(thrown);

        // A failure that another process has logged keeps its id, because the details are in that log.
        if (Failure.TryParse(thrown.Message) is { } told)
        {
            return told;
        }

        var kind = (reason, thrown.GetType());
        while (true)
        {
            var now = time.GetTimestamp();
            var last = _lines.GetValueOrDefault(kind);
            if (last is not null && time.GetElapsedTime(last.At, now) < Interval)
            {
                return last.Failure;
            }

            var line = new Line(now, Failure.WithNewId(reason));
            if (last is null ? _lines.TryAdd(kind, line) : _lines.TryUpdate(kind, line, last))
            {
                write(line.Failure, whose, thrown);
                return line.Failure;
            }
        }
    }

    private sealed record Line(long At, Failure Failure);
}
