using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core;
using Throttle.Core.Queues;

namespace Throttle.AspNetCore.Queues;

/// <summary>
/// Logs the failures of queued work. A receiver that is down fails for all keys alike, so each rule gets a few entries a minute for each kind of
/// failure and of exception. An entry counts those that were left out before it. Only the level <c>Debug</c> has every failure, with its key.
/// </summary>
internal sealed partial class WorkLog(ILogger log, TimeProvider time)
{
    /// <summary>The most entries of one kind in a minute.</summary>
    public const int MostEntries = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(string Rule, WorkFailureKind Kind, Type? Exception), Window> _windows = [];

    public static WorkLog Of(IServiceProvider services) =>
        new(services.GetService<ILoggerFactory>()?.CreateLogger("Throttle.Queues") ?? NullLogger.Instance, TimeProvider.System);

    /// <summary>Logs a failure. It is safe for concurrent use, and does not throw.</summary>
    public void Write(WorkFailure failure)
    {
        var (kind, rule, key, item, exception) = failure;
        try
        {
            if (TryCount(failure) is { } omitted)
            {
                var level = kind == WorkFailureKind.Retried ? LogLevel.Warning : LogLevel.Error;
                LogFailure(log, level, exception, item.Id, rule, FateOf(kind), item.Attempts, ShownText.Of(item.LastError, 500), omitted);
            }

            if (log.IsEnabled(LogLevel.Debug))
            {
                LogDetail(log, exception, item.Id, rule, ShownText.Of(key, 500), FateOf(kind), ShownText.Of(item.LastError, 500));
            }
        }
        catch (AggregateException)
        {
            // A provider of the log has failed. The queue is in the middle of a change, which must complete.
        }
    }

    private static string FateOf(WorkFailureKind kind) => kind switch
    {
        WorkFailureKind.Retried => "has failed, and is tried again",
        WorkFailureKind.Failed => "has failed for good, and is a dead letter",
        WorkFailureKind.Expired => "has expired, and is a dead letter",
        _ => "was dropped, because its key has too many dead letters",
    };

    /// <summary>Returns the number of failures that were left out since the last entry; null if this one is left out, too.</summary>
    private long? TryCount(WorkFailure failure)
    {
        lock (_windows)
        {
            var (kind, now) = ((failure.Rule, failure.Kind, failure.Exception?.GetType()), time.GetTimestamp());
            var window = _windows.GetValueOrDefault(kind);
            window = window.Entries == 0 || time.GetElapsedTime(window.Start, now) >= Interval ? window with { Start = now, Entries = 0 } : window;
            var isDue = window.Entries < MostEntries;
            _windows[kind] = isDue ? window with { Entries = window.Entries + 1, Omitted = 0 } : window with { Omitted = window.Omitted + 1 };
            return isDue ? window.Omitted : null;
        }
    }

    [LoggerMessage(EventId = 1, Message = "Work {WorkId} of rule {Rule} {Fate} (attempts: {Attempts}; similar entries left out: {Omitted}): {Reason}")]
    private static partial void LogFailure(
        ILogger log, LogLevel level, Exception? exception, string workId, string rule, string fate, int attempts, string reason, long omitted);

    [LoggerMessage(2, LogLevel.Debug, "Work {WorkId} of rule {Rule} and key {Key} {Fate}: {Reason}")]
    private static partial void LogDetail(ILogger log, Exception? exception, string workId, string rule, string key, string fate, string reason);

    private readonly record struct Window(long Start, int Entries, long Omitted);
}
