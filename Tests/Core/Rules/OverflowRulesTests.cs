using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Rules;

public sealed class OverflowRulesTests
{
    private static readonly Rule Quota = LimitBy.FixedWindow("quota", 10, "1d", "user") with { Overflow = "wallet" };
    private static readonly Rule Wallet = LimitBy.Credits("wallet", 100, 0, "user");

    private static readonly Dictionary<string, Rule[]> Mistakes = new()
    {
        ["no such rule"] = [Quota],
        ["cycle: quota, quota"] = [Quota with { Overflow = "quota" }],
        ["cycle: quota, wallet, quota"] = [Quota, Wallet with { Overflow = "quota" }],
        ["key is [team]"] = [Quota, LimitBy.Credits("wallet", 100, 0, "team")],
        ["whose algorithm concurrency"] = [Quota, LimitBy.Concurrency("wallet", 1, "1m", "user")],
        ["with algorithm concurrency"] = [LimitBy.Concurrency("quota", 1, "1m", "user") with { Overflow = "wallet" }, Wallet],
        ["lockout"] = [Quota.WithLockout(TimeSpan.FromMinutes(1)), Wallet],
        ["remove its match"] = [Quota, Wallet with { Match = [Condition.Present("plan")] }],
    };

    public static TheoryData<string> MistakeNames => [.. Mistakes.Keys];

    [Theory]
    [MemberData(nameof(MistakeNames))]
    public void Validate_Mistake_IsAFaultOfTheField(string mistake)
    {
        var fault = RuleValidator.Validate(Mistakes[mistake])[0];

        Assert.Equal("rules[0].overflow", fault.Path);
        Assert.Contains(mistake, fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(OverflowRules.LongestChain, 0)]
    [InlineData(OverflowRules.LongestChain + 1, 1)]
    public void Validate_LongChain_IsBounded(int length, int faults)
    {
        var rules = Enumerable.Range(1, length).Select(i => Quota with { Id = $"r{i}", Overflow = i < length ? $"r{i + 1}" : null });

        Assert.Equal(faults, RuleValidator.Validate([.. rules]).Count);
    }

    [Fact]
    public void Renamed_Target_IsFollowed() => Assert.Equal("purse", new RuleSet([Quota, Wallet]).Renamed(1, "purse")[0].Overflow);

    [Fact]
    public void MayPrefetch_WithOverflow_IsFalse()
    {
        var rate = LimitBy.TokenBucket("rate", 1000, "1000/s", "user");

        Assert.True(rate.MayPrefetch());
        Assert.False((rate with { Overflow = "wallet" }).MayPrefetch());
    }
}
