using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Client;

namespace Throttle.Silo.Logging;

/// <summary>
/// Shortens the warnings of Orleans, which writes one with a client's key for each message to a lost silo. The first categories get one entry a
/// minute, and one further line counts the rest. With the level <c>Debug</c>, every entry passes unchanged.
/// </summary>
internal sealed partial class OrleansLogs : ILoggerFactory
{
    private const int MostEntries = 10;
    private const string Timers = "Orleans.Runtime.AsyncTimer";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ILoggerFactory _inner;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, long> _leftOut = new(StringComparer.Ordinal);

    public OrleansLogs(ILoggerFactory inner, TimeProvider time)
    {
        _inner = inner;
        _timer = time.CreateTimer(_ => EndInterval(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public static void AddTo(IServiceCollection services) => services
        .AddSingleton<LoggerFactory>()
        .AddSingleton<ILoggerFactory>(provider => new OrleansLogs(provider.GetRequiredService<LoggerFactory>(), TimeProvider.System));

    public ILogger CreateLogger(string categoryName)
    {
        var log = _inner.CreateLogger(categoryName);

        // Orleans repeats a failed placement with Polly.
        var isOfOrleans = categoryName.StartsWith("Orleans.", StringComparison.Ordinal) || categoryName == "Polly";
        var group = categoryName.StartsWith(Timers, StringComparison.Ordinal) ? Timers : categoryName;
        return isOfOrleans ? new ShortLog(this, log, group) : log;
    }

    public void AddProvider(ILoggerProvider provider) => _inner.AddProvider(provider);

    public void Dispose()
    {
        _timer.Dispose();
        EndInterval();
    }

    private bool Admit(string category)
    {
        lock (_gate)
        {
            if (_leftOut.Count == 0)
            {
                _timer.Change(Interval, Timeout.InfiniteTimeSpan);
            }

            if (_leftOut.TryAdd(category, 0) && _leftOut.Count <= MostEntries)
            {
                return true;
            }

            _leftOut[category]++;
            return false;
        }
    }

    private void EndInterval()
    {
        string[] counts;
        lock (_gate)
        {
            counts = [.. _leftOut.Where(each => each.Value > 0).Select(each => FormattableString.Invariant($"{each.Value} of {each.Key}"))];
            _leftOut.Clear();
        }

        if (counts.Length > 0)
        {
            LogLeftOut(_inner.CreateLogger<OrleansLogs>(), string.Join(", ", counts));
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Further entries of the last minute were left out: {Counts}. --log CATEGORY=Debug shows all of them")]
    private static partial void LogLeftOut(ILogger log, string counts);

    private sealed class ShortLog(OrleansLogs logs, ILogger inner, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel < LogLevel.Warning || inner.IsEnabled(LogLevel.Debug))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
            else if (inner.IsEnabled(logLevel) && logs.Admit(category))
            {
                var text = OrleansText.WithoutKeys(formatter(state, exception));
                var reason = exception is null ? "" : $" ({OrleansText.Of(exception)})";
                inner.Log(logLevel, eventId, text + reason, exception: null, static (shown, _) => shown);
            }
        }
    }
}
