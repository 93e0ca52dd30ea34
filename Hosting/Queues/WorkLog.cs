using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core;
using Throttle.Core.Queues;

namespace Throttle.Hosting.Queues;

/// <summary>
/// Logs the failures of queued work. A receiver that is down fails for all keys alike, so each rule gets a few entries a minute for each kind of
/// failure and of exception. The others are counted at the end of the minute, or at the stop. Only the level <c>Debug</c> has every failure, with its key.
/// </summary>
internal sealed partial class WorkLog(ILogger log, TimeProvider time) : IDisposable
{
    /// <summary>The most entries of one kind in a minute.</summary>
    public const int MostEntries = 10;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Sort, Window> _windows = [];
    private readonly Dictionary<string, long> _slowRules = [];

    public static void AddTo(IServiceCollection services) => services.TryAddSingleton(provider =>
        new WorkLog(provider.GetService<ILoggerFactory>()?.CreateLogger("Throttle.Queues") ?? NullLogger.Instance, TimeProvider.System));

    /// <summary>Logs a failure. It is safe for concurrent use, and does not throw.</summary>
    public void Write(WorkFailure failure)
    {
        var (kind, rule, key, item, exception) = failure;
        try
        {
            if (IsDue(new(rule, kind, exception?.GetType())))
            {
                LogFailure(log, LevelOf(kind), exception, item.Id, rule, FateOf(kind), item.Attempts, ShownText.Of(item.LastError, 500));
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

    /// <summary>
    /// Logs that a rule does not reach its drain, at most once a minute. It is safe for concurrent use, and does not throw.
    /// </summary>
    public void WriteSlow(string rule, string reason)
    {
        lock (_slowRules)
        {
            if (_slowRules.TryGetValue(rule, out var loggedAt) && time.GetElapsedTime(loggedAt) < Interval)
            {
                return;
            }

            _slowRules[rule] = time.GetTimestamp();
        }

        try
        {
            LogSlow(log, rule, reason);
        }
        catch (AggregateException)
        {
            // A provider of the log has failed. The queue is in the middle of a change, which must complete.
        }
    }

    public void Dispose()
    {
        Sort[] open;
        lock (_windows)
        {
            open = [.. _windows.Keys];
        }

        Array.ForEach(open, Close);
    }

    private static LogLevel LevelOf(WorkFailureKind kind) => kind == WorkFailureKind.Retried ? LogLevel.Warning : LogLevel.Error;

    private static string FateOf(WorkFailureKind kind) => kind switch
    {
        WorkFailureKind.Retried => "has failed, and is tried again",
        WorkFailureKind.Failed => "has failed for good, and is a dead letter",
        WorkFailureKind.Expired => "has expired, and is a dead letter",
        _ => "was dropped, because its retention time is over",
    };

    /// <summary>Counts a failure, and tells whether it gets an entry. The first one of its sort begins a minute.</summary>
    private bool IsDue(Sort sort)
    {
        lock (_windows)
        {
            if (!_windows.TryGetValue(sort, out var window))
            {
                // The count must not have the trace of this one item.
                using var flow = ExecutionContext.SuppressFlow();
                window = new(time.CreateTimer(_ => Close(sort), null, Interval, Timeout.InfiniteTimeSpan), 0);
            }

            _windows[sort] = window with { Failures = window.Failures + 1 };
            return window.Failures < MostEntries;
        }
    }

    private void Close(Sort sort)
    {
        Window window;
        lock (_windows)
        {
            _windows.Remove(sort, out window);
        }

        window.Timer?.Dispose();
        try
        {
            if (window.Failures > MostEntries)
            {
                LogOmitted(log, LevelOf(sort.Kind), sort.Rule, FateOf(sort.Kind), window.Failures - MostEntries, sort.Exception?.Name ?? "none");
            }
        }
        catch (AggregateException)
        {
            // A provider of the log has failed. On a timer, that would end the process.
        }
    }

    [LoggerMessage(EventId = 1, Message = "Work {WorkId} of rule {Rule} {Fate} (attempts: {Attempts}): {Reason}")]
    private static partial void LogFailure(
        ILogger log, LogLevel level, Exception? exception, string workId, string rule, string fate, int attempts, string reason);

    [LoggerMessage(EventId = 3, Message = "More work of rule {Rule} {Fate} (entries left out: {Omitted}; exception: {ExceptionType})")]
    private static partial void LogOmitted(ILogger log, LogLevel level, string rule, string fate, long omitted, string exceptionType);

    [LoggerMessage(2, LogLevel.Debug, "Work {WorkId} of rule {Rule} and key {Key} {Fate}: {Reason}")]
    private static partial void LogDetail(ILogger log, Exception? exception, string workId, string rule, string key, string fate, string reason);

    [LoggerMessage(4, LogLevel.Warning, "A queue of rule {Rule} falls behind. {Reason}")]
    private static partial void LogSlow(ILogger log, string rule, string reason);

    private readonly record struct Sort(string Rule, WorkFailureKind Kind, Type? Exception);

    private readonly record struct Window(ITimer? Timer, long Failures);
}
