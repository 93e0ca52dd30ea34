using Throttle.Grains.Upkeep;
using Throttle.Silo.Backups;

namespace Throttle.Tests.Cluster.Upkeep;

[Trait("Category", "Exhaustive")]
public sealed class SweepClockTests
{
    private const long Minute = TimeSpan.TicksPerMinute;

    // Each step is the minutes that a server has run, and the minutes that its clock shows afterwards.
    [Theory]
    [InlineData("0@10", 10)]
    [InlineData("0@11", 0)]
    [InlineData("0@9000 359@9359", 359)]
    [InlineData("0@9000 360@9360", 9360)]
    [InlineData("0@9000 5@9005 0@8", 8)]
    [InlineData("0@60 359@419 0@9000 1@9001", 420)]
    [InlineData("0@60 359@419 0@9000 1@9001 360@9361", 9361)]
    [InlineData("0@9000 0@60 359@419 0@9000 1@9001", 420)]
    [InlineData("0@-9000 5@-8995 0@7", 7)]
    [InlineData("0@-9000 360@-8640", -8640)]
    public void Mark_AfterJumps_TrustsOnlyATimeThatHasRunItsProbation(string steps, long trusted)
    {
        var mark = steps.Split(' ').Select(step => Array.ConvertAll(step.Split('@'), long.Parse))
            .Aggregate(new ClockMark(0), (before, step) => ClockMark.Read(before.After(step[0] * Minute, step[1] * Minute).ToBytes())!.Value);

        Assert.Equal(trusted * Minute, mark.Trusted);
    }

    [Fact]
    public async Task Server_StartedTwiceWithTheClockAYearAhead_KeepsTheQuotasOfIdleKeys()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'idle'},'cost':900}");

        foreach (var jump in new[] { TimeSpan.FromDays(365), TimeSpan.Zero })
        {
            await server.StartAsync(jump);
            await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'busy'}}");
            await server.SendAsync("POST /v1/buckets/prepaid/a/credit {'permits':1}");
            await ExpectAWholeSweepAsync(server);
        }

        await server.StartAsync(TimeSpan.FromDays(-365));
        Assert.Equal(100, await server.RemainingAsync("daily/idle"));
    }

    [Fact]
    public async Task Clock_AfterALongStop_IsTrustedOnceTheServerHasRunForTheProbation()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.SendAsync("POST /v1/acquire {'attributes':{'daily':'idle'}}");
        var (stoppedAt, later, doubts) = (server.Now, server.Now + TimeSpan.FromDays(2).Ticks, 0);
        await server.StopAsync();

        var trusted = await server.Offline.ChangeAsync<long[]>(
            async records =>
            {
                var clock = new SweepClock(records, OfflineStore.Codec, later, _ => doubts++);
                var end = later + ClockMark.ProbationTicks;
                return [await clock.AdvanceAsync(later, default), await clock.AdvanceAsync(end - 1, default), await clock.AdvanceAsync(end, default)];
            },
            mayCreate: false,
            default);

        Assert.Equal([stoppedAt, stoppedAt + ClockMark.ProbationTicks - 1, later + ClockMark.ProbationTicks, 1], [.. trusted, doubts]);
    }

    /// <summary>A sweep ends by emptying SQLite's log.</summary>
    private static Task ExpectAWholeSweepAsync(DataServer server) =>
        Eventually.IsTrueAsync(() => new FileInfo(server.Folder.PathOf("throttle.db-wal")).Length == 0, "a sweep has ended");
}
