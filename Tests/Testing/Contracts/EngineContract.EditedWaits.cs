using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Edits while a caller waits. The rule <c>api</c> lets one caller go each minute, and callers may pay from <c>paid</c>.</content>
public abstract partial class EngineContract
{
    private static readonly BlockSpec Unpaid = new("Unpaid.");
    private static readonly Rule WaitersCredits = LimitBy.Credits("paid", 9, 9, "user");

    public static TheoryData<string, string, bool> BlockedWaits()
    {
        var cases = WaitsUnder("blocking override", "blocking plan", "blocking edit", "blocking rule");
        foreach (var rules in new[] { "rate and credits", "rate and overflow" })
        {
            cases.Add(rules, "blocked balance", false);
            cases.Add(rules, "blocked balance", true);
        }

        return cases;
    }

    public static TheoryData<string, string, bool> EditedWaits =>
        WaitsUnder("override", "plan", "rollback", "ended block", "shadow block", "block of another key");

    [Theory]
    [MemberData(nameof(BlockedWaits))]
    public async Task Wait_BlockedMeanwhile_IsRefusedAndPaysNothing(string rules, string edit, bool hasId)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (waiting, balance) = await BeginWaitAsync(engine, hasId);

        await EditAsync(engine, RulesOfWait(rules), edit);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        var decision = await waiting.WaitAsync(Patience.OfTest);
        await UndoEditsAsync(engine, RulesOfWait(rules));
        Assert.False(decision.IsAllowed);
        Assert.Contains(decision.Rules, answer => answer.Rule.Limit is BlockSpec);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [MemberData(nameof(EditedWaits))]
    public async Task Wait_EditedMeanwhile_GoesAndPaysOnce(string rules, string edit, bool hasId)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (waiting, balance) = await BeginWaitAsync(engine, hasId);

        await EditAsync(engine, RulesOfWait(rules), edit);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.True((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(rules == "one rate" ? balance : balance - 1, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("one rate")]
    [InlineData("rate and credits")]
    [InlineData("rate and overflow")]
    [InlineData("lease and credits")]
    public async Task Wait_LongerThanTheLifeOfItsIdAndBlocked_IsRefusedAndPaysNothing(string rules)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        var waiting = engine.Throttle.AcquireAsync(Patient("1") with { Id = new("brief") { Lifetime = TimeSpan.FromSeconds(3) } }).AsTask();
        await engine.SettleAsync();

        await OverrideAsync(engine, "1", Unpaid);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.False((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Fact]
    public async Task Wait_UnderAQuotaThatIsBlockedMeanwhile_LeavesTheQuotaWhole()
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 9, "30d", "user"), OnceAMinute, WaitersCredits);
        var (waiting, _) = await BeginWaitAsync(engine, hasId: false);

        await OverrideAsync(engine, "1", Unpaid);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.False((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        await EndOverrideAsync(engine, "1");
        Assert.Equal(8, (await engine.Throttle.InspectAsync("api", "1"))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData("blocking override", PermitOutcome.Expired)]
    [InlineData("blocking plan", PermitOutcome.Expired)]
    [InlineData("blocking edit", PermitOutcome.Expired)]
    [InlineData("blocking rule", PermitOutcome.Expired)]
    [InlineData("shadow block", PermitOutcome.Started)]
    [InlineData("blocked balance", PermitOutcome.Expired)]
    [InlineData("block of another key", PermitOutcome.Started)]
    [InlineData("ended block", PermitOutcome.Started)]
    [InlineData("plan", PermitOutcome.Started)]
    public async Task Start_AfterAnEditDuringTheDelay_HeedsABlock(string edit, PermitOutcome outcome)
    {
        var rules = RulesOfWait("rate and overflow");
        await using var engine = await StartAsync(rules);
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var reserved = await engine.Throttle.ReserveAsync(Patient("1"));

        await EditAsync(engine, rules, edit);
        await engine.AdvanceAsync(reserved.Delay);

        Assert.Equal(outcome, (await engine.Throttle.Spacing.StartAsync(reserved)).Outcome);
    }

    [Theory]
    [InlineData("blocked balance", PermitOutcome.Expired)]
    [InlineData("block of another key", PermitOutcome.Started)]
    public async Task Start_OfARequestThatNamesItsPayer_HeedsABlockOfThatRule(string edit, PermitOutcome outcome)
    {
        var rules = RulesOfWait("rate and overflow");
        await using var engine = await StartAsync(rules);
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var reserved = await engine.Throttle.ReserveAsync(Patient("1"));

        await EditAsync(engine, rules, edit);
        await engine.AdvanceAsync(reserved.Delay);

        var ofPayer = Patient("1") with { Rule = reserved.PaidBy };
        Assert.Equal(outcome, (await engine.Throttle.Spacing.StartAsync(ofPayer, reserved.At)).Outcome);
    }

    [Fact]
    public async Task Start_AfterItsRuleHasBecomeABlock_HasExpired()
    {
        await using var engine = await StartAsync(PerUser);
        var reserved = await engine.Throttle.ReserveAsync(Patient("1"));

        await engine.Rules.ReplaceAsync([PerUser with { Limit = Unpaid }]);

        Assert.Equal(PermitOutcome.Expired, (await engine.Throttle.Spacing.StartAsync(reserved)).Outcome);
    }

    [Fact]
    public async Task Start_UnderARuleThatBlocksOnlyCallersWithoutAPlan_Starts()
    {
        var rule = new Rule { Id = "api", Key = [new("user")], Limit = Unpaid, Plans = new("plan", [new("pro", Hourly(5))]) };
        await using var engine = await StartAsync(rule);

        var decision = await engine.Throttle.AcquireAsync(CallerOf("pro"));

        Assert.Equal(PermitOutcome.Started, (await engine.Throttle.Spacing.StartAsync(decision)).Outcome);
    }

    private static TheoryData<string, string, bool> WaitsUnder(params string[] edits)
    {
        var cases = new TheoryData<string, string, bool>();
        foreach (var rules in new[] { "one rate", "rate and credits", "rate and overflow", "lease and credits" })
        {
            foreach (var edit in edits)
            {
                cases.Add(rules, edit, false);
                cases.Add(rules, edit, true);
            }
        }

        return cases;
    }

    private static Rule[] RulesOfWait(string name)
    {
        var api = name == "lease and credits" ? LimitBy.Concurrency("api", 1, "1m", "user") : LimitBy.TokenBucket("api", 1, "1/m", "user");
        api = api with { Plans = new("plan", [new("ended", Unpaid), new("pro", api.Limit)]) };
        var quota = LimitBy.SlidingLog("quota", 1, "1d", "user") with { Overflow = WaitersCredits.Id };
        return name switch
        {
            "one rate" => [api, WaitersCredits with { OnlyByName = true }],
            "rate and overflow" => [api, WaitersCredits with { OnlyByName = true }, quota],
            _ => [api, WaitersCredits],
        };
    }

    /// <returns>The waiting call, and the balance before it.</returns>
    private static async Task<(Task<Decision> Waiting, long Balance)> BeginWaitAsync(EngineHarness engine, bool hasId)
    {
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        var waiting = engine.Throttle.AcquireAsync(Patient("1") with { Id = hasId ? new("waiting") : null }).AsTask();
        await engine.SettleAsync();
        return (waiting, balance);
    }

    private static async Task EditAsync(EngineHarness engine, Rule[] rules, string edit)
    {
        var blocking = new Rule { Id = "blocking", Limit = Unpaid };
        Rule[] blockedByEdit = [rules[0] with { Limit = Unpaid }, .. rules[1..]];
        var blockedBalance = new KeyOverride(WaitersCredits.Id, "1", Unpaid, EditNote.Program);
        var editing = edit switch
        {
            "blocking override" => OverrideAsync(engine, "1", Unpaid),
            "blocking plan" => StorePlanAsync(engine, "ended"),
            "blocking edit" => engine.Rules.ReplaceAsync(blockedByEdit).AsTask(),
            "blocking rule" => engine.Rules.ReplaceAsync([.. rules, blocking]).AsTask(),
            "blocked balance" => engine.Rules.SetOverrideAsync(blockedBalance).AsTask(),
            "override" => OverrideAsync(engine, "1", rules[0].Limit),
            "plan" => StorePlanAsync(engine, "pro"),
            "rollback" => ReplaceTwiceAsync(engine, [.. rules, blocking], rules),
            "ended block" => engine.Rules.SetOverrideAsync(blockedBalance with { Until = engine.Now.AddSeconds(30) }).AsTask(),
            "shadow block" => engine.Rules.ReplaceAsync([.. rules, blocking with { Mode = RuleMode.Shadow }]).AsTask(),
            _ => OverrideAsync(engine, "2", Unpaid),
        };
        await editing;
        await engine.SpreadOverridesAsync();
        await engine.SettleAsync();
    }

    private static async Task ReplaceTwiceAsync(EngineHarness engine, Rule[] first, Rule[] second)
    {
        await engine.Rules.ReplaceAsync(first);
        await engine.Rules.ReplaceAsync(second);
    }

    private static async Task UndoEditsAsync(EngineHarness engine, Rule[] rules)
    {
        await engine.Rules.ReplaceAsync(rules);
        await engine.Rules.RemoveOverrideAsync(WaitersCredits.Id, "1");
        await engine.SpreadOverridesAsync();
    }

    private static async Task<long> BalanceAsync(EngineHarness engine) =>
        (await engine.Throttle.InspectAsync(WaitersCredits.Id, "1"))!.Value.Limiter.Remaining;
}
