using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

public sealed class UseLogTests
{
    private static readonly long NewYear = new DateTimeOffset(2030, 1, 1, 12, 0, 0, TimeSpan.Zero).UtcTicks;
    private static readonly FixedWindowSpec Month = new(1_000_000, 0, CalendarUnit.Month);

    [Theory]
    [InlineData("UTC")]
    [InlineData("America/Los_Angeles")]
    [InlineData("Asia/Kathmandu")]
    public void ShorterCalendarWindow_InTheSameZone_CountsExactlyItsOwnUse(string zone)
    {
        var random = new Random(1);
        var year = Month with { Calendar = CalendarUnit.Year, TimeZone = zone };
        CalendarUnit[] units = [CalendarUnit.Hour, CalendarUnit.Day, CalendarUnit.Week, CalendarUnit.Month];
        var bucket = Bucket.Create(year, NewYear);
        var witnesses = Array.ConvertAll(units, unit => Bucket.Create(year with { Calendar = unit }, NewYear));
        for (var now = NewYear; now < NewYear + (100 * Ticks.PerDay); now += random.NextInt64(Ticks.PerDay >> random.Next(8)))
        {
            var permits = random.Next(1, 1 << random.Next(1, 10));
            var returned = random.Next(4) == 0 ? random.Next(permits + 1) : 0;
            bucket.Acquire(permits, now);
            bucket.Return(new(returned, now), now);
            foreach (var witness in witnesses)
            {
                witness.Acquire(permits - returned, now);
                Assert.Equal(witness.Used(now), KeyLimit.Follow(bucket.Copy(), witness.Spec, OnChange.CarryOver, now).Used(now));
            }
        }
    }

    [Fact]
    public void MonthOfAnotherZone_KeepsTheSteadyUseOfThatMonth()
    {
        var start = NewYear - (Ticks.PerDay / 2);
        var now = start + (20 * Ticks.PerDay);
        var bucket = Bucket.Create(Month, start);
        for (var at = start; at < now; at += TimeSpan.TicksPerHour)
        {
            bucket.Acquire(1, at);
        }

        bucket = LimitChange.Apply(bucket, Month with { TimeZone = "America/Los_Angeles" }, OnChange.CarryOver, now);

        Assert.InRange(bucket.Used(now), 480 - 8, 480);
    }

    [Theory]
    [InlineData(0, 500)]
    [InlineData(3, 0)]
    public void StateOfAnEarlierRelease_CountsAsUsedAtItsLastInstant(int days, long used)
    {
        var bucket = Bucket.Create(Month, NewYear);
        bucket.Acquire(500, NewYear);
        var now = NewYear + (days * Ticks.PerDay);

        bucket = KeyLimit.Follow(Bucket.Restore(Month, bucket.Save()), Month with { Calendar = CalendarUnit.Day }, OnChange.CarryOver, now);

        Assert.Equal(used, bucket.Used(now));
    }
}
