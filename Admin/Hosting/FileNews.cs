using Microsoft.Extensions.Logging;

namespace Throttle.Server.Hosting;

/// <summary>Logs changes and faults of a watched file.</summary>
internal static partial class FileNews
{
    /// <param name="log">The log.</param>
    /// <param name="error">The error, or null.</param>
    /// <param name="message">The message. Several faults take several lines.</param>
    public static void Write(ILogger log, Exception? error, string message)
    {
        if (error is null)
        {
            LogGoodEdit(log, message);
            return;
        }

        // The console prints a log entry on one line, and separate lines for separate faults are easier to read.
        foreach (var line in message.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries))
        {
            LogBadEdit(log, line);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "{Message}")]
    private static partial void LogGoodEdit(ILogger log, string message);

    [LoggerMessage(2, LogLevel.Warning, "{Message}")]
    private static partial void LogBadEdit(ILogger log, string message);
}
