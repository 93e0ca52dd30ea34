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

    [Theory]
    [InlineData("UTC")]
    [InlineData("Europe/Berlin")]
    public void BillingMonth_InTheSameZone_CountsExactlyItsOwnUse(string zone)
    {
        var year = Month with { Calendar = CalendarUnit.Year, TimeZone = zone };
        foreach (var (bucket, grants, now) in BusyKey(year))
        {
            var cycle = new BillingCycle(1 + (grants.Count % 31), null);
            var start = cycle.MonthAt(now, TimeZoneInfo.FindSystemTimeZoneById(zone)).Start;
            var billed = cycle.ApplyTo(Month with { TimeZone = zone, BillingDayBy = "day" });

            Assert.Equal(UsedSince(start, grants), KeyLimit.Follow(bucket.Copy(), billed, OnChange.CarryOver, now).Used(now));
        }
    }

    [Theory]
    [InlineData(CalendarUnit.Day, "America/Los_Angeles")]
    [InlineData(CalendarUnit.Week, "Asia/Kathmandu")]
    [InlineData(CalendarUnit.Month, "America/Los_Angeles")]
    [InlineData(CalendarUnit.Month, "Pacific/Auckland")]
    [InlineData(CalendarUnit.Year, "America/Los_Angeles")]
    public void PeriodOfAnotherZone_CountsNoEarlierUse_AndAllUseAfterItsFirstDay(CalendarUnit unit, string zone)
    {
        var grid = new CalendarGrid(unit, TimeZoneInfo.FindSystemTimeZoneById(zone));
        foreach (var (bucket, grants, now) in BusyKey(Month with { Calendar = CalendarUnit.Year }))
        {
            var start = grid.At(now).Start;

            var moved = KeyLimit.Follow(bucket.Copy(), Month with { Calendar = unit, TimeZone = zone }, OnChange.CarryOver, now);

            Assert.InRange(moved.Used(now), UsedSince(start + Ticks.PerDay, grants), UsedSince(start, grants));
        }
    }

    [Fact]
    public void LongerSlidingLog_KeepsAllUse()
    {
        var longer = new SlidingLogSpec(1_000_000, 61 * Ticks.PerDay);
        foreach (var (bucket, _, now) in BusyKey(longer with { WindowTicks = 60 * Ticks.PerDay }))
        {
            Assert.Equal(bucket.Used(now), KeyLimit.Follow(bucket.Copy(), longer, OnChange.CarryOver, now).Used(now));
        }
    }

    [Fact]
    public void SavedLog_IsSmall_AndComesBackWhole()
    {
        foreach (var (bucket, _, _) in BusyKey(Month with { Calendar = CalendarUnit.Year }))
        {
            var saved = bucket.Log.Save()!;

            Assert.InRange(saved.Length, 1, 200);
            Assert.Equal(ContentOf(bucket.Log), ContentOf(Read(saved)));
        }
    }

    [Fact]
    public void Log_ThatIsSavedAfterEachGrant_MergesLikeOneInMemory()
    {
        var year = Month with { Calendar = CalendarUnit.Year };
        Bucket? stored = null;
        foreach (var (bucket, grants, now) in BusyKey(year))
        {
            stored = stored?.Copy() ?? Bucket.Create(year, now);
            stored.Acquire(grants[^1].Permits, now);

            Assert.Equal(ContentOf(bucket.Log), ContentOf(stored.Log));
            Assert.Equal(UsedSince(0, grants), stored.Log.UsedSince(0));
        }
    }

    [Fact]
    public void PackedLog_OfOneRequest_TakesOneByte_AndComesBackWhole()
    {
        var bucket = Bucket.Create(Month, NewYear);
        bucket.Acquire(5, NewYear + 7);

        var packed = bucket.Pack();
        var (saved, log, bookings) = BucketFormat.Unpack(packed);
        var sent = BucketFormat.Pack(saved, log, bookings);

        Assert.Equal(bucket.Save().Length + 1, packed.Length);
        Assert.Equal(ContentOf(bucket.Log), ContentOf(Bucket.Restore(Month, sent).Log));
    }

    [Fact]
    public void SavedLog_ThatIsCutOff_IsRefused()
    {
        var saved = BusyKey(Month).Last().Bucket.Log.Save()!;

        Assert.All(Enumerable.Range(1, saved.Length - 1), length => Assert.Throws<FormatException>(() => Read(saved[..length])));
    }

    [Fact]
    public void SavedLog_OfSixEntries_KeepsItsDates()
    {
        var saved = new StateWriter(new(204, "log")).Add(0L).Add(NewYear).Add(2L).Add(7L).Add((96L << 47) | 500).ToArray();

        var entries = Read(saved).Unpack(new LogEntry[UseLog.Capacity]).ToArray();

        Assert.Equal([new(NewYear, 7), new(NewYear - Ticks.PerDay, 500)], entries);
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

    private static UseLog Read(ReadOnlySpan<byte> saved) => UseLogFormat.Read(ref saved)!.Value;

    private static object[] ContentOf(UseLog log) => [log.First, log.Last, .. log.Unpack(new LogEntry[UseLog.Capacity])];

    private static long UsedSince(long start, List<LogEntry> grants) =>
        grants.Where(grant => grant.At >= start).Sum(grant => grant.Permits);

    /// <summary>Uses a bucket in bursts for the first 120 days of a year, and returns it after each grant.</summary>
    private static IEnumerable<(Bucket Bucket, List<LogEntry> Grants, long Now)> BusyKey(LimiterSpec limit)
    {
        var random = new Random(2);
        var start = NewYear - (Ticks.PerDay / 2);
        var bucket = Bucket.Create(limit, start);
        var grants = new List<LogEntry>();
        for (var now = start; now < start + (120 * Ticks.PerDay); now += random.NextInt64(Ticks.PerDay >> random.Next(8)))
        {
            grants.Add(new(now, random.Next(1, 1 << random.Next(1, 10))));
            bucket.Acquire(grants[^1].Permits, now);
            yield return (bucket, grants, now);
        }
    }
}
