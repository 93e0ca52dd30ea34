using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Engine;

/// <summary>The order in which two overrides arrive must not change the permits of a key that is used between them.</summary>
public sealed class OverrideOrderTests
{
    private static readonly Dictionary<string, Func<int, LimiterSpec>> Limits = new()
    {
        ["token-bucket"] = hours => LimitBy.TokenBucket("api", 100, $"100/{hours}h").Limit,
        ["gcra"] = hours => new GcraSpec(new(100, hours * TimeSpan.TicksPerHour), 100),
        ["fixed-window"] = hours => LimitBy.FixedWindow("api", 100, $"{hours}h").Limit,
        ["sliding-window"] = hours => LimitBy.SlidingWindow("api", 100, $"{hours}h").Limit,
        ["sliding-log"] = hours => LimitBy.SlidingLog("api", 100, $"{hours}h").Limit,
    };

    public static TheoryData<string, bool> Cases
    {
        get
        {
            var cases = new TheoryData<string, bool>();
            foreach (var algorithm in Limits.Keys)
            {
                cases.Add(algorithm, false);
                cases.Add(algorithm, true);
            }

            return cases;
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Override_ThatArrivesAfterALaterPattern_LeavesTheSamePermits(string algorithm, bool hasPlans)
    {
        var limit = Limits[algorithm];
        var rule = LimitBy.TokenBucket("api", 1, "1/d", "user") with { Limit = limit(6) };
        rule = hasPlans ? rule with { Plans = new("plan", [new("pro", limit(4))]) } : rule;

        foreach (var (own, pattern) in new[] { (limit(12), limit(1)), (limit(1), limit(12)) })
        {
            Assert.Equal(LeftAfterIdling(rule, own, pattern, isLate: false), LeftAfterIdling(rule, own, pattern, isLate: true));
        }
    }

    private static long LeftAfterIdling(Rule rule, LimiterSpec own, LimiterSpec pattern, bool isLate)
    {
        var time = new VirtualTimeProvider(new(2100, 1, 1, 0, 0, 0, TimeSpan.Zero));
        using var throttle = new LocalThrottle([rule], new() { TimeProvider = time });
        var now = time.GetUtcNow().UtcTicks;
        var first = new DatedOverride(new("api", "1", own, EditNote.Program), now + 1);
        var second = new DatedOverride(new("api", "*", pattern, EditNote.Program), now + 2);

        Deliver(isLate ? second : first);
        Take(100);
        Deliver(isLate ? first : second);
        time.Advance(TimeSpan.FromHours(3));
        return Take(1);

        void Deliver(DatedOverride dated) => throttle.Rules.Overrides.Put("api", dated.Value.Key, dated, []);

        long Take(long cost)
        {
            Assert.True(throttle.TryReserve(new([("user", "1"), ("plan", "pro")]) { Cost = cost }, out var decision));
            return decision.Remaining;
        }
    }
}
