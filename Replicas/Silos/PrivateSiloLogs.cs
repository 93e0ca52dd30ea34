using Microsoft.Extensions.Logging;

namespace Throttle.Replicas;

/// <summary>
/// Passes the log of a private silo to the application. Throttle's warnings tell what matters, so all other entries pass only in
/// categories for which the level <c>Debug</c> is on.
/// </summary>
internal sealed class PrivateSiloLogs(ILoggerFactory application) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName)
    {
        var isOwn = categoryName.StartsWith("Throttle.", StringComparison.Ordinal);
        return new FilteredLog(application.CreateLogger(categoryName), isOwn ? LogLevel.Warning : LogLevel.None);
    }

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("The application chooses the providers.");

    public void Dispose()
    {
    }

    private sealed class FilteredLog(ILogger inner, LogLevel least) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => (logLevel >= least || inner.IsEnabled(LogLevel.Debug)) && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
