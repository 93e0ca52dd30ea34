using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Throttle.Grains.Storage;

/// <summary>
/// The log of grains. A failing store hits all buckets alike, so an entry about a bucket names its rule without the client's key, and appears
/// once a minute for each rule. With the level <c>Debug</c>, every entry passes unchanged.
/// </summary>
internal sealed class BucketLog(ILogger inner, TimeProvider time) : ILogger
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);
    private readonly ConcurrentDictionary<(int Event, string Rule), long> _loggedAt = new();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var values = state as IReadOnlyList<KeyValuePair<string, object?>> ?? [];
        var bucket = values.FirstOrDefault(value => value.Key is "Bucket" or "Whose");
        if (inner.IsEnabled(LogLevel.Debug) || bucket.Value?.ToString() is not { } whole || whole.Split('/', 3) is not [var type, var rule, _])
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
            return;
        }

        // An entry with the id of a failure is rare already, and callers search for that id.
        if (values.Any(value => value.Key == "Id") || IsDue((eventId.Id, rule)))
        {
            var shown = $"{type}/{rule}/*";
            var text = formatter(state, exception).Replace(whole, shown, StringComparison.Ordinal);
            KeyValuePair<string, object?>[] fields = [.. values.Select(value => value.Key == bucket.Key ? new(value.Key, shown) : value)];
            inner.Log(logLevel, eventId, fields, exception, (_, _) => text);
        }
    }

    private bool IsDue((int Event, string Rule) kind)
    {
        var now = time.GetTimestamp();
        return _loggedAt.TryGetValue(kind, out var last)
            ? time.GetElapsedTime(last, now) >= Interval && _loggedAt.TryUpdate(kind, now, last)
            : _loggedAt.TryAdd(kind, now);
    }
}
