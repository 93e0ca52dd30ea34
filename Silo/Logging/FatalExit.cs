using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;

namespace Throttle.Silo.Logging;

/// <summary>
/// Ends a silo that cannot go on with one sentence and the exit code 1. Orleans would abort the process with a stack trace.
/// </summary>
internal sealed partial class FatalExit(ILogger<FatalExit> log, IEnumerable<ILoggerProvider> providers) : IFatalErrorHandler
{
    public bool IsUnexpected(Exception exception) => true;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        if (context?.Contains("I am dead", StringComparison.OrdinalIgnoreCase) == true)
        {
            LogDead(log);
        }
        else
        {
            LogFatal(log, exception, context);
        }

        // The console writes its last entries only when it is disposed of.
        foreach (var console in providers.OfType<ConsoleLoggerProvider>())
        {
            console.Dispose();
        }

        Environment.Exit(1);
    }

    [LoggerMessage(1, LogLevel.Critical, "The other silos have declared this one dead, because it did not answer them, so it ends. Start it again")]
    private static partial void LogDead(ILogger log);

    [LoggerMessage(2, LogLevel.Critical, "Orleans cannot go on, so this silo ends: {Context}")]
    private static partial void LogFatal(ILogger log, Exception? reason, string? context);
}
