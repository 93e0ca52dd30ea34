using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>A limit drops from 50 a second to 1 while 200 callers wait. A second rule must not make newcomers wait longer.</summary>
public sealed class LoweredLimitTests
{
    private static readonly Rule Daily = LimitBy.FixedWindow("day", 10_000, "1d");

    private static readonly Dictionary<string, Func<int, Rule>> Limits = new()
    {
        ["token-bucket"] = count => LimitBy.TokenBucket("rate", count, $"{count}/s"),
        ["two rates"] = count => new()
        {
            Id = "rate",
            Limit = new TokenBucketSpec([new(count, Rate.Parse($"{count}/s")), new(1_000, Rate.Parse("1000/10s"))]),
        },
        ["gcra"] = count => LimitBy.Gcra("rate", $"{count}/s", count),
        ["leaky-bucket"] = count => LimitBy.LeakyBucket("rate", count, $"{count}/s"),
        ["fixed-window"] = count => LimitBy.FixedWindow("rate", count, "1s"),
        ["sliding-log"] = count => LimitBy.SlidingLog("rate", count, "1s"),
        ["sliding-window"] = count => LimitBy.SlidingWindow("rate", count, "1s"),
        ["queue"] = count => LimitBy.Queue("rate", 1_000, $"{count}/s"),
        ["spacing"] = count => LimitBy.Spacing("rate", $"{1_000 / count}ms", reservations: 1_000),
    };

    public static TheoryData<string, bool> Cases()
    {
        var cases = new TheoryData<string, bool>();
        foreach (var algorithm in Limits.Keys)
        {
            cases.Add(algorithm, false);
            cases.Add(algorithm, true);
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Newcomer_UnderTwoRules_WaitsAsLongAsUnderOne(string algorithm, bool isUndone)
    {
        var alone = await PlayAsync(Limits[algorithm], [], isUndone);
        var together = await PlayAsync(Limits[algorithm], [Daily], isUndone);

        Assert.Equal(alone, together);
    }

    /// <returns>The wait of a newcomer just after the edit, and when the last caller has gone.</returns>
    private static async Task<(TimeSpan During, TimeSpan After)> PlayAsync(Func<int, Rule> limitOf, Rule[] others, bool isUndone)
    {
        var time = new VirtualTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        using var throttle = new LocalThrottle(new LocalRules([limitOf(50), .. others]), new() { TimeProvider = time });
        var lastAt = time.GetUtcNow();
        for (var i = 0; i < 200; i++)
        {
            lastAt = (await throttle.ReserveAsync(new([], MaxWait: TimeSpan.FromMinutes(1)))).At;
        }

        time.Advance(TimeSpan.FromMilliseconds(700));
        await throttle.Rules.ReplaceAsync([limitOf(1), .. others]);
        var during = await throttle.PeekAsync(new([]));
        time.Advance(TimeSpan.FromMilliseconds(300));
        await throttle.Rules.ReplaceAsync([limitOf(isUndone ? 50 : 1), .. others]);
        time.Advance(lastAt - time.GetUtcNow());
        var after = await throttle.PeekAsync(new([]));
        return (during.RetryAfter, after.RetryAfter);
    }
}
