using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Logging;
using Throttle.Core;

namespace Throttle.AspNetCore.Hubs;

/// <summary>
/// Logs refused hub calls at the level Debug. A filter can refuse only by an exception, and SignalR logs each as an error with its stack trace, so a
/// flooding client would fill the log.
/// </summary>
internal sealed class RefusalLog(ILoggerFactory inner) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>The application owns the other factory.</summary>
    public void Dispose()
    {
    }

    private sealed class Logger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            inner.Log(exception is HubException { InnerException: ThrottleRefusedException } ? LogLevel.Debug : logLevel, eventId, state, exception, formatter);
    }
}
