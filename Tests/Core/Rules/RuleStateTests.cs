using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Rules;

/// <summary>The fields for billing and renames, and the announced effects of edits.</summary>
public sealed class RuleStateTests
{
    private static readonly Rule Paid = LimitBy.Credits("a", 100, 0, "user");
    private static readonly FixedWindowSpec Month = new(10, 0, CalendarUnit.Month);
    private static readonly FixedWindowSpec Billed = Month with { BillingDayBy = "day" };
    private static readonly Rule Quota = Paid with { Limit = Month };
    private static readonly Rule Fast = LimitBy.TokenBucket("a", 5, "5/s", "user");

    [Fact]
    public void Pack_OfAnyMixOfNewerFields_IsReadBackAndLeavesTheOthersAsTheyWere()
    {
        (LimiterSpec Whole, LimiterSpec Plain)[] limits =
        [
            (Paid.Limit, Paid.Limit), (new CreditsSpec(100, 0) { Debt = 5 }, Paid.Limit), (Month, Month), (Billed, Month), (Billed with { TimeZoneBy = "debt" }, Month),
        ];
        foreach (var (own, plan, buckets) in from own in limits from plan in limits from buckets in new[] { null, "old" } select (own, plan, buckets))
        {
            var rule = Paid with { Limit = own.Whole, Plans = new("plan", [new("debt", plan.Whole)]), Buckets = buckets };
            var plain = Paid with { Limit = own.Plain, Plans = new("plan", [new("debt", plan.Plain)]) };
            var (numbers, texts) = RuleFields.Pack(rule);
            var old = RuleFields.PackWithoutExtensions(rule);

            Assert.Equal(rule, RuleFields.Unpack("a", numbers, texts));
            Assert.Equal(RuleFields.Pack(plain).Numbers, old.Numbers);
            Assert.Equal(RuleFields.Pack(plain).Texts, old.Texts);
            Assert.Equal(rule == plain, old.FirstExtension is null);
        }

        Assert.Equal([100, 0], RuleFields.Pack(Paid.Limit).Numbers);
    }

    [Fact]
    public void Validate_FaultyFields_NamesThem()
    {
        Assert.Equal("rules[1].buckets", FaultOf(Paid, Paid with { Id = "b", Buckets = "a" }));
        Assert.Equal("rules[1].buckets", FaultOf(Paid with { Buckets = "c" }, Paid with { Id = "b", Buckets = "c" }));
        Assert.Equal("rules[0].buckets", FaultOf(Paid with { Buckets = "@redis" }));
        Assert.Equal("rules[0].limit.debt", FaultOf(Paid with { Limit = new CreditsSpec(1, 0) { Debt = -1 } }));
        Assert.Equal("rules[0].limit.billing-day-by", FaultOf(Paid with { Limit = Billed with { Calendar = CalendarUnit.Day } }));
        Assert.Equal("rules[0].limit.time-zone-by", FaultOf(Paid with { Limit = Month with { TimeZoneBy = "zone" } }));
        Assert.Equal("rules[0].limit", FaultOf(Quota with { Plans = new("plan", [new("gold", Billed)]) }));
        Assert.NotNull(new KeyOverride("a", "1", Billed, EditNote.Program).ObstacleIn(Quota));
    }

    [Fact]
    public void Rename_ThereAndBack_TakesInsteadOfAlong()
    {
        RuleSet set = new([Paid, LimitBy.Unlimited("staff") with { InsteadOf = ["a"] }]);

        RuleSet renamed = new(set.Renamed(0, "b"));

        Assert.Equal(("a", "b"), (renamed.Rules[0].Buckets, renamed.Rules[1].InsteadOf[0]));
        Assert.Equal(set.Rules.AsEnumerable(), renamed.Renamed(0, "a"));
    }

    [Fact]
    public void Effects_OfEdits_WarnOnlyIfStateIsLostOrOutOfReach()
    {
        Assert.Equal("", EffectsOf(Fast));
        Assert.Equal("", EffectsOf(Paid, Paid with { Mode = RuleMode.Shadow }));
        Assert.Equal("balances-rest!", EffectsOf(Paid));
        Assert.Equal("balances-rest! resumes", EffectsOf(Paid, Paid with { Id = "b" }));
        Assert.Equal("renamed", EffectsOf(Paid, Paid with { Id = "b", Buckets = "a" }));
        Assert.Equal("balances-kept", EffectsOf(Paid, Paid with { Limit = new CreditsSpec(1, 0), OnChange = OnChange.Reset }));
        Assert.Equal("balances-rest!", EffectsOf(Paid, Paid with { Plans = new("plan", [new("free", Month)]) }));
        Assert.Equal("not-stored! balances-rest!", EffectsOf(Paid, Fast with { Durability = Durability.Memory }));
        Assert.Equal("keys-change!", EffectsOf(Paid, Paid with { Key = ["team"] }));
        Assert.Equal("quotas-rest", EffectsOf(Quota));
        Assert.Equal("quotas-end!", EffectsOf(Quota with { Durability = Durability.Memory }));
        Assert.Equal("quotas-kept", EffectsOf(Quota, Quota with { Limit = Billed }));
        Assert.Equal("quotas-end!", EffectsOf(Quota, Fast with { OnChange = OnChange.Reset }));
        Assert.Equal("work-rests!", EffectsOf(LimitBy.Queue("a", 5, "1/s", "user"), Fast));
    }

    private static string FaultOf(params Rule[] rules) => Assert.Single(RuleValidator.Validate(rules)).Path;

    private static string EffectsOf(Rule old, params Rule[] rules) =>
        string.Join(' ', StateEffects.Between([old], rules).Select(effect => effect.Code + (effect.Warning ? "!" : "")));
}
