using Throttle.Core.Time;

namespace Throttle.Tests.Core.Time;

/// <summary>A clock whose machine's wall clock is changed.</summary>
public sealed class MonotonicClockTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly SteppedTime _time = new(Start);

    [Theory]
    [InlineData(3600)]
    [InlineData(-3600)]
    [InlineData(1)]
    [InlineData(-1)]
    public void Now_WallClockIsStepped_TimePassesAlmostAsBefore(int seconds)
    {
        var clock = new MonotonicClock(_time);
        _time.Offset = TimeSpan.FromSeconds(seconds);
        Assert.Equal(Start.UtcTicks, clock.Now);

        var before = clock.Now;
        for (var second = 1; second <= 1000; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.InRange(clock.Now - before, Ticks.PerSecond * 9995 / 10_000, Ticks.PerSecond * 10_005 / 10_000);
            before = clock.Now;
        }

        Assert.Equal(Math.Sign(seconds), Math.Sign(before - (Start.UtcTicks + (1000 * Ticks.PerSecond))));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void Now_WallClockWasCorrected_ArrivesThereAndStays(int seconds)
    {
        var clock = new MonotonicClock(_time);
        _time.Offset = TimeSpan.FromSeconds(seconds);
        for (var i = 0; i < 1000; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(5));
            _ = clock.Now;
        }

        Assert.InRange(clock.Now - _time.GetUtcNow().UtcTicks, -Ticks.PerSecond / 100, Ticks.PerSecond / 100);
    }

    [Fact]
    public void Now_WallClockIsRight_IsExactAfterAnyTime()
    {
        var clock = new MonotonicClock(_time);
        foreach (var pause in new[] { TimeSpan.FromTicks(1), TimeSpan.FromSeconds(10), TimeSpan.FromDays(400), TimeSpan.FromMilliseconds(7) })
        {
            _time.Advance(pause);
            Assert.Equal(_time.GetUtcNow().UtcTicks, clock.Now);
        }
    }

    [Fact]
    public void Set_ToAnotherInstant_ContinuesFromThereAtTheSameSpeed()
    {
        var clock = new MonotonicClock(_time);
        clock.Set(Start.UtcTicks + Ticks.PerDay);
        _time.Advance(TimeSpan.FromHours(1));
        _ = clock.Now;
        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(_time.GetUtcNow().UtcTicks + Ticks.PerDay, clock.Now);
    }

    [Fact]
    public void Now_AtTheEndOfTime_StaysThere()
    {
        var time = new SteppedTime(DateTimeOffset.MaxValue - TimeSpan.FromSeconds(5));
        var clock = new MonotonicClock(time);
        time.Advance(TimeSpan.FromSeconds(4));
        clock.Set(Ticks.MaxInstant - 1);
        time.Advance(TimeSpan.FromSeconds(0.5));

        Assert.Equal(Ticks.MaxInstant, clock.Now);
    }

    /// <summary>A virtual clock whose wall clock can be wrong.</summary>
    [Theory]
    [InlineData(24, 24, 24)]
    [InlineData(24, 0, 0)]
    [InlineData(48, 24, 24)]
    [InlineData(1, 24, 1)]
    public void Now_MachineHasSlept_CountsWhatBothClocksShow(int wallHours, int sleptHours, int countedHours)
    {
        var (time, slept) = (new SteppedTime(DateTimeOffset.UnixEpoch), 0L);
        var clock = new MonotonicClock(time, () => slept);
        var before = clock.Now;

        time.Offset = TimeSpan.FromHours(wallHours);
        slept = sleptHours * TimeSpan.TicksPerHour;
        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(TimeSpan.FromHours(countedHours) + TimeSpan.FromSeconds(2), TimeSpan.FromTicks(clock.Now - before));
        Assert.Equal(wallHours == countedHours, clock.Warning is null);
    }

    [Fact]
    public void Set_AfterASleep_TheSleepDoesNotCountAgain()
    {
        var (time, slept) = (new SteppedTime(DateTimeOffset.UnixEpoch), 0L);
        var clock = new MonotonicClock(time, () => slept);
        time.Offset = TimeSpan.FromHours(1);
        slept = TimeSpan.TicksPerHour;

        clock.Set(time.GetUtcNow().UtcTicks);
        time.Advance(TimeSpan.FromSeconds(2));

        Assert.Equal(time.GetUtcNow().UtcTicks, clock.Now);
    }

    [Fact]
    public void Sleep_OfThisMachine_CanBeMeasured() =>
        Assert.Equal(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS(), MachineSleep.Meter?.Invoke() is not null);

    private sealed class SteppedTime(DateTimeOffset start) : TimeProvider
    {
        private readonly VirtualTimeProvider _inner = new(start);

        public TimeSpan Offset { get; set; }

        public override long TimestampFrequency => _inner.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => _inner.GetUtcNow() + Offset;

        public override long GetTimestamp() => _inner.GetTimestamp();

        public void Advance(TimeSpan duration) => _inner.Advance(duration);
    }
}
