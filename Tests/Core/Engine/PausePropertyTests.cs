using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>Callers that wait, give up and are paused at random, under a rate of 5 a second and a balance.</summary>
public sealed class PausePropertyTests
{
    private const int Balance = 100_000;
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);
    private static readonly ThrottleRequest Call = new([("host", "api.test")], MaxWait: TimeSpan.FromMinutes(10));

    // Each limit, and the most calls that it allows within a second.
    private static readonly Dictionary<string, (LimiterSpec Limit, int Most)> Rates = new()
    {
        ["token bucket"] = (LimitBy.TokenBucket("a", 5, "5/s").Limit, 9),
        ["gcra"] = (LimitBy.Gcra("a", "5/s", 1).Limit, 5),
        ["leaky bucket"] = (LimitBy.LeakyBucket("a", 5, "5/s").Limit, 9),
        ["fixed window"] = (LimitBy.FixedWindow("a", 5, "1s").Limit, 10),
        ["sliding window"] = (LimitBy.SlidingWindow("a", 5, "1s").Limit, 10),
        ["sliding log"] = (LimitBy.SlidingLog("a", 5, "1s").Limit, 5),
        ["queue"] = (LimitBy.Queue("a", 1000, "5/s").Limit, 5),
    };

    public static TheoryData<string> Limits => [.. Rates.Keys];

    [Theory]
    [MemberData(nameof(Limits))]
    public async Task Calls_AmongPauses_KeepTheRateAndAllGoOutForOnePermitEach(string limit)
    {
        for (var seed = 0; seed < 30; seed++)
        {
            var (sent, wanted, left) = await RunAsync(Rates[limit].Limit, new Random(seed));

            var most = sent.Max(first => sent.Count(other => other >= first && other < first.AddSeconds(1)));
            Assert.True(most <= Rates[limit].Most, $"Seed {seed}: {most} calls in a second.");
            Assert.Equal((seed, wanted, Balance - wanted), (seed, sent.Count, left));
        }
    }

    private static async Task<(List<DateTimeOffset> Sent, int Wanted, long Left)> RunAsync(LimiterSpec limit, Random random)
    {
        var clock = new VirtualTimeProvider(new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await using var throttle = new LocalThrottle(
            [LimitBy.Unlimited("rate", "host") with { Limit = limit }, LimitBy.Credits("paid", Balance, Balance, "host")], new() { TimeProvider = clock });
        var (waiting, sent, wanted, pausedUntil) = (new List<Decision>(), new List<DateTimeOffset>(), 0, DateTimeOffset.MinValue);
        for (var step = 0; step < 400 || (sent.Count < wanted && step < 4000); step++, clock.Advance(Step))
        {
            var (now, roll) = (clock.GetUtcNow(), step < 400 ? random.Next(100) : 100);
            wanted += roll < 30 ? 1 : 0;
            if (roll is 30 or 31)
            {
                pausedUntil = now + (await throttle.PauseAsync(Call, Step * random.Next(1, 60))).RetryAfter;
            }
            else if (roll is > 31 and < 37 && waiting.Count > 0 && waiting[random.Next(waiting.Count)] is var leaving && leaving.At > now)
            {
                wanted--;
                waiting.Remove(leaving);
                await throttle.ReturnAsync(leaving);
            }

            while (now >= pausedUntil && sent.Count + waiting.Count < wanted)
            {
                waiting.Add(await throttle.ReserveAsync(Call));
            }

            foreach (var due in waiting.FindAll(decision => decision.At <= now))
            {
                waiting.Remove(due);
                var isStarted = (await throttle.Spacing.StartAsync(due)).Outcome == PermitOutcome.Started;
                Assert.Equal((true, now >= pausedUntil), (due.IsAllowed, isStarted));
                sent.AddRange(isStarted ? [due.At] : []);
                await throttle.ReturnAsync(isStarted ? Decision.Allowed() : due);
            }
        }

        return (sent, wanted, (await throttle.InspectAsync("paid", "api.test"))!.Value.Limiter.Remaining);
    }
}
