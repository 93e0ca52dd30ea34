using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;

namespace Throttle.Server.Hosting;

/// <summary>Escapes control characters before a text format sees them, so that a client's key cannot forge a line or steer a terminal.</summary>
internal sealed class EscapingFormatter(ConsoleFormatter inner) : ConsoleFormatter(inner.Name)
{
    public override void Write<TState>(in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        var text = Escape(logEntry.Exception is { } e ? $"{message} {e}" : message);
        inner.Write(
            new LogEntry<string>(logEntry.LogLevel, logEntry.Category, logEntry.EventId, text, null, static (line, _) => line),
            scopeProvider is null ? null : new EscapedScopes(scopeProvider),
            textWriter);
    }

    private static string Escape(string? text) => text is null || !text.Any(IsHidden) ? text ?? ""
        : string.Concat(text.Select(c => c == '\n' ? @"\n" : IsHidden(c) ? string.Create(CultureInfo.InvariantCulture, $@"\u{(int)c:X4}") : $"{c}"));

    private static bool IsHidden(char c) => char.GetUnicodeCategory(c)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    private sealed class EscapedScopes(IExternalScopeProvider scopes) : IExternalScopeProvider
    {
        public void ForEachScope<TState>(Action<object?, TState> callback, TState state) =>
            scopes.ForEachScope((scope, passed) => callback(Escape(Convert.ToString(scope, CultureInfo.InvariantCulture)), passed), state);

        public IDisposable Push(object? state) => scopes.Push(state);
    }
}
