using Microsoft.Extensions.Logging;
using Throttle.Core.Time;
using Throttle.Silo.Logging;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Silo;

public sealed class OrleansLogsTests
{
    private const string Call = "Request [a]->[b throttle-token-bucket/login/ann smith] failed";

    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);

    [Theory]
    [InlineData(1, 2)]
    [InlineData(50, 11)]
    public void Log_ThousandWarnings_WritesFewLinesWithoutKeysInEachMinute(int categories, int linesOfMinute)
    {
        var lines = new Lines(LogLevel.Warning);
        using var logs = new OrleansLogs(Fake.Of<ILoggerFactory>(_ => lines), _time);

        for (var minute = 1; minute <= 2; minute++)
        {
            Warn(logs, "Orleans.", categories);
            _time.Advance(TimeSpan.FromMinutes(1));

            Assert.Equal(minute * linesOfMinute, lines.All.Count);
        }

        Assert.DoesNotContain(lines.All, line => line.Contains("smith", StringComparison.Ordinal));
        Assert.Contains($"{(1_000 / categories) - 1} of Orleans.0", lines.All[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Orleans.", LogLevel.Debug)]
    [InlineData("Throttle.", LogLevel.Warning)]
    public void Log_AtDebugOrOfAnotherCategory_PassesUnchanged(string prefix, LogLevel level)
    {
        var lines = new Lines(level);
        using var logs = new OrleansLogs(Fake.Of<ILoggerFactory>(_ => lines), _time);

        Warn(logs, prefix, categories: 1);

        Assert.Equal(1_000, lines.All.Count(line => line.StartsWith(Call, StringComparison.Ordinal)));
    }

    private static void Warn(OrleansLogs logs, string prefix, int categories)
    {
        for (var entry = 0; entry < 1_000; entry++)
        {
            logs.CreateLogger($"{prefix}{entry % categories}").Log(LogLevel.Warning, default, Call, new TimeoutException(Call), (text, _) => text);
        }
    }

    private sealed class Lines(LogLevel least) : ILogger
    {
        public List<string> All { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= least;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            All.Add($"{formatter(state, exception)} {exception}");
    }
}
