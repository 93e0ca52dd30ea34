using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Throttle.Testing;

/// <summary>Keeps the warnings and errors of a host.</summary>
public sealed class LoggedWarnings : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyCollection<string> Lines => _lines;

    /// <summary>The lowest level that is kept.</summary>
    public LogLevel Level { get; init; } = LogLevel.Warning;

    public bool Contains(string text) => _lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= Level;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            _lines.Enqueue($"{formatter(state, exception)}{exception}");
        }
    }

    public void Dispose()
    {
    }
}
