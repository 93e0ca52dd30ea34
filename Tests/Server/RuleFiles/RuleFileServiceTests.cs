using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Server;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Server.RuleFiles;

/// <summary>A rule file in an application that has no server.</summary>
public sealed class RuleFileServiceTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Edits_AreAppliedOrLogged()
    {
        var (path, log) = (Write("15m"), new WarningLog());
        var services = new ServiceCollection().AddLogging(logs => logs.AddProvider(log)).AddSingleton<TimeProvider>(new VirtualTimeProvider(DateTimeOffset.UnixEpoch));

        // snippet: rule file
        services.AddThrottleRuleFile(path);

        // end snippet
        using var provider = services.BuildServiceProvider();
        var throttle = provider.GetRequiredService<IThrottle>();
        await throttle.AcquireAsync([("user", "ada")]);

        Write("soon");
        await Eventually.IsTrueAsync(() => log.Lines.Any(line => line.Contains("'soon'", StringComparison.Ordinal)), "the fault is logged");
        Assert.Equal(TimeSpan.FromMinutes(15), (await throttle.AcquireAsync([("user", "ada")])).RetryAfter);

        Write("5m");
        await Eventually.IsTrueAsync(async () => (await throttle.AcquireAsync([("user", "ada")])).RetryAfter == TimeSpan.FromMinutes(5), "the edit is in force");
    }

    [Fact]
    public void File_FaultyOrMissing_FailsTheRegistration()
    {
        Assert.Throws<InvalidRulesException>(() => new ServiceCollection().AddThrottleRuleFile(Write("401d")));
        Assert.ThrowsAny<IOException>(() => new ServiceCollection().AddThrottleRuleFile(_folder.PathOf("none.yaml")));
    }

    [Fact]
    public void RuleFile_UnderTheNameOfTheServer_IsFound() => Assert.Equal(typeof(RuleFile), typeof(ThrottleServer).Assembly.GetType(typeof(RuleFile).FullName!));

    private string Write(string lockout) =>
        _folder.Write("rules.yaml", $"version: 1\nrules: [{{ id: a, limit: {{ algorithm: gcra, rate: 1/s, burst: 1, lockout: {lockout} }} }}]\n");

    private sealed class WarningLog : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));

        public void Dispose()
        {
        }
    }
}
