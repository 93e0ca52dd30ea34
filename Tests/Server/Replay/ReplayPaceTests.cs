using Throttle.Core.Time;
using Throttle.Server.Replay;

namespace Throttle.Tests.Server.Replay;

public sealed class ReplayPaceTests
{
    [Fact]
    public async Task Wait_LessThanAMillisecond_SetsATimer()
    {
        var clock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch);
        var pace = new ReplayPace(1, clock, first: 0);

        var waiting = Task.Run(() => pace.WaitAsync(1, CancellationToken.None).AsTask());
        try
        {
            await Eventually.IsTrueAsync(() => clock.TimerCount == 1, "the replay waits for a timer");
            Assert.False(waiting.IsCompleted);
        }
        finally
        {
            clock.Advance(TimeSpan.FromMilliseconds(1));
        }

        await Eventually.IsTrueAsync(() => waiting.IsCompleted, "the line is due");
    }
}
