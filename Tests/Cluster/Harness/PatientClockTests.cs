using Throttle.Core.Time;

namespace Throttle.Tests.Cluster.Harness;

public sealed class PatientClockTests
{
    [Theory]
    [InlineData(999, 999)]
    [InlineData(1_000, 20_000)]
    [InlineData(10_000, 20_000)]
    [InlineData(10_001, 10_001)]
    public void Timers_OfATimeoutAndAPause_OnlyTheTimeoutIsLonger(int givenMs, int timeoutMs)
    {
        var (given, time) = (TimeSpan.FromMilliseconds(givenMs), new VirtualTimeProvider(DateTimeOffset.UnixEpoch));
        var (timeouts, pauses) = (new TestClock(time), new TestClock(time));

        _ = new TaskCompletionSource().Task.WaitAsync(given, new PatientClock(timeouts));
        _ = Task.Delay(given, new PatientClock(pauses));

        Assert.True(timeouts.IsArmedFor(time.GetTimestamp() + (timeoutMs * TimeSpan.TicksPerMillisecond)));
        Assert.True(pauses.IsArmedFor(time.GetTimestamp() + given.Ticks));
    }
}
