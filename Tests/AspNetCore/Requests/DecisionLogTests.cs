using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.AspNetCore.Requests;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.AspNetCore.Requests;

/// <summary>The middleware tells what it did, in a number of lines that clients cannot raise.</summary>
public sealed class DecisionLogTests
{
    private static readonly Rule Once = LimitBy.TokenBucket("once", 1, "1/h", "name");

    [Theory]
    [InlineData(RuleMode.Enforce, "Information Rule 'once' refused {0} request(s)")]
    [InlineData(RuleMode.Shadow, "Information Rule 'once' would have refused {0} request(s), but is in shadow mode")]
    public async Task Refusals_ByTheHundred_GetOneLineAtOnceAndOneForTheRest(RuleMode mode, string line)
    {
        var lines = new Lines(LogLevel.Information);
        await using var app = await StartAsync(Once with { Mode = mode }, lines);

        for (var i = 0; i < 201; i++)
        {
            await app.GetAsync("/");
        }

        app.Clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([line.Replace("{0}", "1", StringComparison.Ordinal), line.Replace("{0}", "199", StringComparison.Ordinal)], lines.All);
    }

    [Fact]
    public async Task Keys_AtDebug_AreBoundedAndStayText()
    {
        var lines = new Lines(LogLevel.Debug);
        await using var app = await StartAsync(Once, lines);

        for (var i = 0; i < 201; i++)
        {
            await app.GetAsync("/");
        }

        var withKey = lines.All.Where(line => line.Contains("ada", StringComparison.Ordinal)).ToList();
        Assert.Equal(100, withKey.Count);
        Assert.All(withKey, line => Assert.Matches(@"^Debug Rule 'once', key 'ada.+forged': Refused$", line));
    }

    [Theory]
    [InlineData(OnError.Allow, "allowed")]
    [InlineData(OnError.Deny, "refused")]
    public void Answers_ByOnError_AreWarningsWithTheFailure(OnError onError, string verb)
    {
        var lines = new Lines(LogLevel.Warning);
        var failure = Failure.Of(FailureReason.NoAnswer);
        var decision = Decision.Now(new(Once with { OnError = onError }, "ada", failure));
        using (var log = new DecisionLog(lines, new VirtualTimeProvider(TestApp.Start)))
        {
            Enumerable.Repeat(decision, 5).ToList().ForEach(log.Note);
        }

        Assert.Equal([1, 4], lines.All.Select(line => line.Contains($"on-error {verb} 1 ", StringComparison.Ordinal) ? 1 : 4));
        Assert.Equal($"Warning Rule 'once' could not be asked, and on-error {verb} 4 request(s): {failure}", lines.All.Last());
    }

    private static Task<TestApp> StartAsync(Rule rule, Lines lines) => TestApp.StartAsync(
        [rule],
        services => services.AddSingleton<ILogger<DecisionLog>>(lines)
            .AddThrottleMiddleware(options => options.Attributes = _ => [("name", "ada\nforged")]),
        app =>
        {
            app.UseThrottle();
            app.MapGet("/", () => "in");
        });

    private sealed class Lines(LogLevel least) : ILogger<DecisionLog>
    {
        public ConcurrentQueue<string> All { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= least;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            All.Enqueue($"{logLevel} {formatter(state, exception)}");
    }
}
