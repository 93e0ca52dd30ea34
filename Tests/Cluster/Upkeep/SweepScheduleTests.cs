using Throttle.Core.Time;
using Throttle.Grains.Upkeep;

namespace Throttle.Tests.Cluster.Upkeep;

public sealed class SweepScheduleTests
{
    private const long Minute = TimeSpan.TicksPerMinute;
    private const int MinutesOfDay = 24 * 60;

    private readonly SweepSchedule _schedule = new();

    [Fact]
    public void Store_IsIdleForADay_IsReadLessThanAFiftiethAsOftenAsEveryMinute()
    {
        var sweeps = 0;
        for (var minute = 0; minute < MinutesOfDay; minute++)
        {
            if (_schedule.IsDue(minute * Minute, writes: 0, rulesVersion: 1))
            {
                Sweep(minute * Minute, lasting: 2_000);
                sweeps++;
            }
        }

        Assert.InRange(sweeps, 1, MinutesOfDay / 50);
    }

    [Theory]
    [InlineData(0, 1, 30)]
    [InlineData(1_000, 60, 30)]
    [InlineData(1_000, 40, 120)]
    public void Records_EndInHalfAnHour_AreSweptThenUnlessTheyAreFew(int lasting, int ending, int dueMinute)
    {
        Sweep(0, lasting, ending, endsAt: 30 * Minute);

        Assert.Equal(dueMinute, Enumerable.Range(1, MinutesOfDay).First(minute => _schedule.IsDue(minute * Minute, 0, 1)));
    }

    [Theory]
    [InlineData(50, 1, false)]
    [InlineData(51, 1, true)]
    [InlineData(0, 2, true)]
    public void Store_ManyWritesOrAnEdit_IsSweptAgain(long writes, long rulesVersion, bool isDue)
    {
        Sweep(0, lasting: 1_000);

        Assert.Equal(isDue, _schedule.IsDue(Minute, writes, rulesVersion));
    }

    [Fact]
    public void Sweep_WasInterrupted_GoesOn()
    {
        _schedule.Begin(0, writes: 0, rulesVersion: 1);

        Assert.True(_schedule.IsDue(Minute, writes: 0, rulesVersion: 1));
    }

    private void Sweep(long now, int lasting, int ending = 0, long endsAt = 0)
    {
        _schedule.Begin(now, writes: 0, rulesVersion: 1);
        foreach (var end in Enumerable.Repeat(Ticks.Never, lasting).Concat(Enumerable.Repeat(endsAt, ending)))
        {
            _schedule.Keep(end);
        }

        _schedule.Complete();
    }
}
