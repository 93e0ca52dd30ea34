using Throttle.Core;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Tests.Core.Rules;

public sealed class RuleWarningsTests
{
    [Theory]
    [InlineData("61s", Durability.Memory, OnError.Deny, true)]
    [InlineData("60s", Durability.Memory, OnError.Deny, false)]
    [InlineData("1d", Durability.Memory, OnError.Allow, false)]
    [InlineData("1d", Durability.Auto, OnError.Deny, false)]
    public void Of_LongLimitInMemoryThatFailsClosed_WarnsAsThePreviewDoes(string window, Durability durability, OnError onError, bool warns)
    {
        Rule[] rules = [LimitBy.SlidingLog("login", 5, window, "ip") with { Durability = durability, OnError = onError }];

        Assert.Equal(warns, RuleWarnings.Of(rules).Any());
        Assert.Equal(warns, StateEffects.Between([], rules).Any(effect => effect.Code == "crash-refuses"));
    }

    [Fact]
    public void Of_SlidingWindow_NamesTwoWindows()
    {
        var rule = LimitBy.SlidingWindow("login", 50, "7h", "ip") with { Durability = Durability.Memory, OnError = OnError.Deny };

        Assert.Contains("up to 14h", Assert.Single(RuleWarnings.Of([rule])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_UnevenRefill_RoundsUpToSeconds()
    {
        var rule = LimitBy.TokenBucket("api", 1_000, "3/s", "ip") with { Durability = Durability.Memory, OnError = OnError.Deny };

        Assert.Contains("up to 334s;", Assert.Single(RuleWarnings.Of([rule])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Of_LimitThatNeverRefills_NamesNoDuration()
    {
        var rule = LimitBy.Credits("paid", 5, 1, "ip") with { Durability = Durability.Memory, OnError = OnError.Deny };

        Assert.Contains("used indefinitely;", Assert.Single(RuleWarnings.Of([rule])).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 1, true)]
    [InlineData(19, 1, true)]
    [InlineData(20, 1, false)]
    [InlineData(50, 10, true)]
    [InlineData(200, 10, false)]
    public async Task Of_SlidingWindow_WarnsIfAClientFivePercentBelowItIsRefused(int limit, int cost, bool warns)
    {
        var rule = LimitBy.SlidingWindow("a", limit, "1m") with { Cost = new(cost) };
        var planned = LimitBy.SlidingLog("a", 50, "1m") with { Cost = rule.Cost, Plans = new("plan", [new("free", rule.Limit)]) };
        var clock = new VirtualTimeProvider(DateTimeOffset.UnixEpoch);
        using var throttle = new LocalThrottle(new LocalRules([rule]), new() { TimeProvider = clock });
        var isRefused = false;
        for (var i = 0; i < 2_000; i++)
        {
            isRefused |= !(await throttle.AcquireAsync([])).IsAllowed;
            clock.Advance(TimeSpan.FromTicks((TimeSpan.TicksPerMinute * 100 * cost / (limit * 95)) + 1));
        }

        Assert.Equal(warns, isRefused);
        Assert.Equal(warns, RuleWarnings.Of([rule]).Any());
        Assert.Equal(warns, RuleWarnings.Of([planned]).Any());
    }
}
