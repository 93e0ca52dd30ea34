using Throttle.Core.Rules;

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
        var rule = LimitBy.SlidingWindow("login", 5, "7h", "ip") with { Durability = Durability.Memory, OnError = OnError.Deny };

        Assert.Contains("up to 14h", Assert.Single(RuleWarnings.Of([rule])), StringComparison.Ordinal);
    }
}
