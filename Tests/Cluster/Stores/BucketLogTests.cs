using Microsoft.Extensions.Logging;
using Throttle.Core.Time;
using Throttle.Grains.Storage;

namespace Throttle.Tests.Cluster.Stores;

public sealed class BucketLogTests
{
    [Theory]
    [InlineData(LogLevel.Information, "type/a/* type/b/* type/a/*")]
    [InlineData(LogLevel.Debug, "type/a/ann/1 type/b/ann type/a/bob type/a/eve")]
    public void Entries_AboutBuckets_AreRareAndHaveNoKeysUnlessDebugging(LogLevel level, string expected)
    {
        var (lines, time) = (new Lines(level), new VirtualTimeProvider(DateTimeOffset.UnixEpoch));
        var log = new BucketLog(lines, time);

        foreach (var (key, seconds) in new[] { ("a/ann/1", 0), ("b/ann", 0), ("a/bob", 59), ("a/eve", 1) })
        {
            time.Advance(TimeSpan.FromSeconds(seconds));
            log.LogWarning("{Bucket}", GrainId.Create("type", key));
        }

        Assert.Equal(expected, string.Join(' ', lines.All));
    }

    private sealed class Lines(LogLevel least) : ILogger
    {
        public List<string> All { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= least;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            All.Add(formatter(state, exception));
            Assert.Equal(All[^1], $"{((IReadOnlyList<KeyValuePair<string, object?>>)state!)[0].Value}");
        }
    }
}
