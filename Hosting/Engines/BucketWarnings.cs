using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Throttle.Core.Budgets;
using Throttle.Core.Engine;
using Throttle.Core.Time;

namespace Throttle.Hosting.Engines;

/// <summary>Reports the requests that the in-process engine cannot limit. Safe for concurrent use.</summary>
internal sealed partial class BucketWarnings(ILogger log, TimeProvider time) : IHealthWarning
{
    private const long Never = long.MinValue;

    // Health endpoints are often public, so only the log names the rule.
    private const string NoRoom = "A rule had no room for a new bucket, id or lease within the last minute; see the log.";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, long> _loggedAt = new(StringComparer.Ordinal);
    private long _lackedRoomAt = Never;

    /// <summary>The engine's clock; null before the engine exists.</summary>
    public MonotonicClock? Clock { get; set; }

    public string? Warning => IsRecent(Volatile.Read(ref _lackedRoomAt)) ? NoRoom : Clock?.Warning;

    /// <summary>Notes that a rule has no room, and logs that once a minute for each rule. It does not throw.</summary>
    public void ReportNoRoom(string rule, long maxBuckets)
    {
        var now = time.GetTimestamp();
        Volatile.Write(ref _lackedRoomAt, now);
        var loggedAt = _loggedAt.GetOrAdd(rule, Never);
        if (IsRecent(loggedAt) || !_loggedAt.TryUpdate(rule, now, loggedAt))
        {
            return;
        }

        try
        {
            LogNoRoom(log, rule, maxBuckets);
        }
        catch (AggregateException)
        {
            // A provider of the log has failed. The request must still get its answer.
        }
    }

    [LoggerMessage(2, LogLevel.Warning, "{Sentence}")]
    public partial void LogUnmatched(string sentence);

    [LoggerMessage(1, LogLevel.Warning, BucketMemory.NoRoomWarning)]
    private static partial void LogNoRoom(ILogger log, string rule, long max);

    private bool IsRecent(long timestamp) => timestamp != Never && time.GetElapsedTime(timestamp) < Interval;
}
