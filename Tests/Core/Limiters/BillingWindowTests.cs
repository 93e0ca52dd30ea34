using System.Globalization;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Limiters;

public sealed class BillingWindowTests
{
    private const long Limit = 1_000_000;
    private static readonly long Start = At("2027-01-20");

    [Theory]
    [InlineData(31, "UTC", "2027-01-31", "2027-02-28")]
    [InlineData(31, "UTC", "2027-02-28", "2027-03-31")]
    [InlineData(31, "UTC", "2028-01-31", "2028-02-29")]
    [InlineData(31, "UTC", "2028-04-30", "2028-05-31")]
    [InlineData(29, "UTC", "2100-01-29", "2100-02-28")]
    [InlineData(1, "Pacific/Kiritimati", "2026-12-31 10:00", "2027-01-31 10:00")]
    [InlineData(15, "Europe/Berlin", "2026-03-14 23:00", "2026-04-14 22:00")]
    [InlineData(4, "America/Sao_Paulo", "2018-11-04 03:00", "2018-12-04 02:00")]
    public void Period_OfADayAndAZone_HasExactBounds(int day, string zone, string start, string end)
    {
        var limiter = For(day, zone);
        var state = limiter.Create(0);

        Assert.Equal(1, limiter.Acquire(ref state, Limit, At(start) - 1).ResetAfterTicks);
        Assert.True(limiter.Acquire(ref state, Limit, At(start)).IsAllowed);
        Assert.Equal(1, limiter.Acquire(ref state, 1, At(end) - 1).RetryAfterTicks);
        Assert.True(limiter.Acquire(ref state, Limit, At(end)).IsAllowed);
    }

    [Fact]
    public void Period_OfEveryDayThatIsNamedOnlyOnce_StartsOnItForFourYears()
    {
        for (var day = 1; day <= 31; day++)
        {
            var state = For(day).CreateWith(0, Start);
            for (var date = new DateTime(Start).AddDays(1); date.Year < 2031; date = date.AddDays(1))
            {
                var isDue = date.Day == day || (date.Day < day && date.AddDays(1).Day == 1);
                Assert.True(isDue == For(0).Acquire(ref state, isDue ? Limit : 1, date.Ticks).IsAllowed, $"day {day}, {date:O}");
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Caller_ThatKeepsChangingItsDay_GetsOneLimitForEachMonthOfTime(int seed)
    {
        var random = new Random(seed);
        string?[] zones = [null, "Asia/Tokyo", "America/New_York"];
        var state = For(20).CreateWith(0, Start);
        var granted = Limit;
        for (var now = Start; now < Start + (1_000 * Ticks.PerDay); now += TimeSpan.TicksPerHour)
        {
            var limiter = seed == 0 ? For(new DateTime(now).AddDays(1).Day) : For(random.Next(32), zones[random.Next(3)]);
            Assert.False(limiter.IsFresh(state, now));
            state = limiter.Restore(limiter.Save(state));
            granted += limiter.Acquire(ref state, limiter.Peek(state, 0, now).Remaining, now).Grant.Permits;
        }

        var days = (state.End - Start) / Ticks.PerDay;
        Assert.InRange(granted, Limit * days / 31, Limit * days / 29);
    }

    [Fact]
    public void Reservation_InTheNextPeriod_CountsThereAndCanBeReturned()
    {
        var limiter = For(21);
        var state = limiter.CreateWith(5, Start);

        Assert.False(limiter.Acquire(ref state, 10, Start, Ticks.PerDay - 1).IsAllowed);
        var reserved = limiter.Acquire(ref state, 10, Start, Ticks.PerDay);

        Assert.Equal((Ticks.PerDay, 0), (reserved.DelayTicks, reserved.Remaining));
        Assert.Equal(32 * Ticks.PerDay, limiter.Peek(state, Limit, Start, Ticks.Never).RetryAfterTicks);
        Assert.Equal(Limit - 10, For(22).Peek(state, 0, Start + Ticks.PerDay).Remaining);
        Assert.True(limiter.Return(ref state, reserved.Grant, Start));
        Assert.Equal(5, limiter.Peek(state, 0, Start).Remaining);
    }

    [Fact]
    public void Period_ThatHasEnded_TakesNothingBackAndIsForgottenAfter32Days()
    {
        var limiter = For(21);
        var state = limiter.Create(Start);
        var grant = limiter.Acquire(ref state, 10, Start).Grant;

        Assert.False(limiter.IsFresh(state, Start + (33 * Ticks.PerDay) - 1));
        Assert.True(limiter.IsFresh(state, Start + (33 * Ticks.PerDay)));
        limiter.Acquire(ref state, 10, Start + Ticks.PerDay);
        Assert.False(limiter.Return(ref state, grant, Start + Ticks.PerDay));
    }

    [Fact]
    public void StoredState_SpentAhead_CoversThatManyGrantsOfItsPeriod()
    {
        var limiter = For(21, "Europe/London");
        var state = limiter.CreateWith(100, Start);
        var stored = state;
        limiter.TrySpendAhead(ref stored, 2, Start);
        stored = limiter.Restore(limiter.Save(stored));

        foreach (var (now, isCovered) in new[] { (Start + 1, true), (Start + 2, true), (Start + 3, false), (Start + Ticks.PerDay, false) })
        {
            limiter.Acquire(ref state, 1, now);
            Assert.Equal(isCovered, limiter.IsAtLeastAsStrict(stored, state, now));
        }
    }

    [Fact]
    public void Period_AtTheEndsOfTheCalendar_Limits()
    {
        foreach (var now in new[] { 0, 20 * Ticks.PerDay, Ticks.MaxInstant - (20 * Ticks.PerDay), Ticks.MaxInstant })
        {
            foreach (var limiter in Enumerable.Range(0, 32).SelectMany(day => new[] { For(day, "Asia/Tokyo"), For(day, "America/Lima") }))
            {
                var state = limiter.Create(now);
                Assert.True(limiter.Acquire(ref state, Limit, now).IsAllowed);
                Assert.False(limiter.Peek(limiter.Restore(limiter.Save(state)), 1, now).IsAllowed);
            }
        }
    }

    private static BillingWindow For(int day, string? zone = null) => new(Limit, TimeZoneInfo.Utc, new(day, zone is null ? null : BillingCycle.FindZone(zone)));

    private static long At(string text) => DateTime.Parse(text, CultureInfo.InvariantCulture).Ticks;
}
