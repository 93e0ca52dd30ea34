using Microsoft.Extensions.Logging;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Hosting.Queues;

namespace Throttle.Tests.AspNetCore.Queues;

public sealed class WorkLogTests : ILogger, IWorkProcessor
{
    private readonly VirtualTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly List<string> _lines = [];

    [Fact]
    public void Flood_OfOneKind_IsBoundedAndCounted_AndHidesNoOtherKind()
    {
        using var log = new WorkLog(this, _time);
        var failure = new WorkFailure(WorkFailureKind.Retried, "mail", "42", new() { Id = "a", LastError = "two\nlines" }, new IOException());
        for (var i = 0; i < 1_000; i++)
        {
            log.Write(failure);
        }

        log.Write(failure with { Exception = new FormatException() });
        log.Write(failure with { Rule = "sms" });
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Contains("left out: 990; exception: IOException", _lines[^1], StringComparison.Ordinal);
        log.Write(failure);

        Assert.Equal(WorkLog.MostEntries + 4, _lines.Count);
        Assert.EndsWith("): two\uFFFDlines", _lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Flood_JustBeforeTheStop_IsCountedOnce()
    {
        using (var log = new WorkLog(this, _time))
        {
            for (var i = 0; i < 52; i++)
            {
                log.Write(new(WorkFailureKind.Dropped, "mail", "42", new() { Id = $"{i}" }, null));
            }
        }

        Assert.Contains("was dropped, because its retention time is over (entries left out: 42;", _lines[^1], StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(WorkLog.MostEntries + 1, _lines.Count);
    }

    [Fact]
    public async Task Backlog_ThatExpires_LogsItsDeadLettersAndThoseThatAreDropped()
    {
        var rule = new Rule { Id = "mail", Limit = new QueueSpec(1_000, Rate.Parse("100/s"), 2 * Ticks.PerSecond) };
        await using var throttle = new LocalThrottle(new LocalRules([rule]), new() { TimeProvider = _time });
        using var log = new WorkLog(this, _time);
        using var queues = new LocalWorkQueues(throttle, this) { OnFailure = log.Write };
        await throttle.AcquireAsync(new Throttle.Core.ThrottleRequest([("any", "1")]));
        for (var i = 0; i < WorkLimits.MaxFailed + 2; i++)
        {
            await queues.EnqueueAsync("mail", "", new($"{i}", default));
        }

        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal((WorkLog.MostEntries, 0), (Count("has expired"), Count("was dropped")));
        _time.Advance(Delivery.Default.Retention);

        Assert.Contains("Work 0 of rule mail has failed, and is tried again", _lines[0], StringComparison.Ordinal);
        Assert.Equal(2, Count("was dropped"));
    }

    bool IWorkProcessor.CanProcess(Rule rule) => true;

    ValueTask<WorkResult> IWorkProcessor.ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken) =>
        new(WorkResult.Retry("busy", TimeSpan.FromHours(1)));

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Add(formatter(state, exception));

    private int Count(string text) => _lines.Count(line => line.Contains(text, StringComparison.Ordinal));
}
