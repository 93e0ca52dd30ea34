using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

public abstract partial class EngineContract
{
    private static readonly TimeSpan Ban = TimeSpan.FromSeconds(5);

    // Each limit has 10 permits, and the number is the seconds between callers that resume.
    private static readonly Dictionary<string, (LimiterSpec Limit, double Interval)> PausedLimits = new(StringComparer.Ordinal)
    {
        ["token bucket"] = (LimitBy.TokenBucket("a", 10, "2/s").Limit, 0.5),
        ["token bucket that fills slowly"] = (LimitBy.TokenBucket("a", 10, "1/10s").Limit, 10),
        ["gcra"] = (new GcraSpec(Rate.Parse("2/s"), 10), 0.5),
        ["fixed window"] = (LimitBy.FixedWindow("a", 10, "1m").Limit, 6),
        ["sliding window"] = (LimitBy.SlidingWindow("a", 10, "20s").Limit, 2),
        ["sliding log"] = (LimitBy.SlidingLog("a", 10, "20s").Limit, 2),
        ["lockout"] = (LimitBy.SlidingLog("a", 10, "20s").WithLockout(TimeSpan.FromHours(1)).Limit, 2),
        ["bucket of a day"] = (LimitBy.TokenBucket("a", 10, "10/d").Limit, 0),
        ["log of a day"] = (LimitBy.SlidingLog("a", 10, "1d").Limit, 0),
        ["month"] = (new FixedWindowSpec(10, WindowTicks: 0, Calendar: CalendarUnit.Month), 0),
        ["credits"] = (new CreditsSpec(10, 10), 0),
    };

    public static TheoryData<string> NamesOfPausedLimits => [.. PausedLimits.Keys];

    [Theory]
    [InlineData(0, 0, null, 600, 1)]
    [InlineData(599.75, 0, null, 0.25, 0.25)]
    [InlineData(0, 30, null, 600, 30)]
    [InlineData(0, 30, "id", 600, 30)]
    [InlineData(0, 900, null, 900, 900)]
    public async Task RetryHint_WithoutAFreePlace_IsShortUnlessPaused(double passed, int pause, string? id, double bound, double hint)
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("a", 1, "10m", "user"));
        await engine.Throttle.AcquireAsync(Wait(0));
        await engine.AdvanceAsync(TimeSpan.FromSeconds(passed));
        await engine.Throttle.PauseAsync(Wait(0), TimeSpan.FromSeconds(pause));

        var refused = await engine.Throttle.AcquireAsync(id is null ? Wait(0) : Wait(0) with { Id = new(id) });

        Assert.Equal((bound, hint), (refused.RetryAfter.TotalSeconds, refused.RetryHint.TotalSeconds));
        Assert.Equal(hint, (await engine.Throttle.PeekAsync(Wait(0))).RetryHint.TotalSeconds);
        Assert.Equal(hint, new ThrottleRefusedException(refused).RetryAfter.TotalSeconds);
    }

    [Theory]
    [InlineData(RuleMode.Enforce, false, 40)]
    [InlineData(RuleMode.Enforce, true, 20)]
    [InlineData(RuleMode.Shadow, false, 1)]
    public async Task RetryHint_WhenAnotherRuleRefusesToo_IsItsWait(RuleMode mode, bool overflows, int seconds)
    {
        await using var engine = await StartAsync(
            LimitBy.Concurrency("a", overflows ? 2 : 1, "10m", "user"),
            LimitBy.SlidingLog("b", 1, "40s", "user") with { Mode = mode, Overflow = overflows ? "c" : null },
            LimitBy.SlidingLog("c", 1, "20s", "user") with { OnlyByName = true });
        await engine.Throttle.AcquireAsync(Wait(0));
        await engine.Throttle.AcquireAsync(Wait(0));

        Assert.Equal(seconds, (await engine.Throttle.AcquireAsync(Wait(0))).RetryHint.TotalSeconds);
        Assert.Equal(seconds, (await engine.Throttle.AcquireAsync(Wait(0) with { Id = new("id") })).RetryHint.TotalSeconds);
    }

    [Theory]
    [InlineData(true, false, 30)]
    [InlineData(true, true, 0)]
    [InlineData(false, false, 30)]
    [InlineData(false, true, 0)]
    public async Task RetryHint_WithAnId_IsAsWithoutOne(bool isLeased, bool isBalance, int seconds)
    {
        await using var engine = await StartAsync(
            isLeased ? LimitBy.Concurrency("a", 1, "10m", "user") : LimitBy.SlidingLog("a", 1, "5s", "user"),
            LimitBy.SlidingLog("b", 2, "1m", "user"),
            isBalance ? OneCredit("c") : LimitBy.TokenBucket("c", 1, "1/30s", "user"));
        await engine.Throttle.AcquireAsync(Wait(0));

        var plain = await engine.Throttle.AcquireAsync(Wait(0));
        var withId = await engine.Throttle.AcquireAsync(Wait(0) with { Id = new("id") });

        Assert.Equal(seconds, withId.RetryHint.TotalSeconds);
        Assert.Equal((plain.Rule!.Id, plain.RetryAfter, plain.NeverFits), (withId.Rule!.Id, withId.RetryAfter, withId.NeverFits));
        Assert.Equal([(false, 0), (true, 1), (false, 0)], withId.Rules.Select(rule => (rule.IsAllowed, rule.Limiter.Remaining)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("c")]
    public async Task RetryHint_OfARepeat_IgnoresTheRuleThatHasGrantedIt(string? overflow)
    {
        var places = LimitBy.Concurrency("a", 1, "10m", "user");
        var paying = LimitBy.SlidingLog("b", 1, "40s", "user") with { Overflow = overflow };
        var target = OneCredit("c") with { OnlyByName = true };
        await using var engine = await StartAsync(places with { OnlyByName = true }, paying, target);
        var request = Wait(0) with { Id = new("id") };
        await engine.Throttle.AcquireAsync(request);
        await engine.Rules.ReplaceAsync([places, paying, target]);
        await engine.Throttle.AcquireAsync(Wait(0) with { Rule = "c" });
        var other = await engine.Throttle.AcquireAsync(Wait(0) with { Rule = "a" });

        Assert.Equal(1, (await engine.Throttle.AcquireAsync(request)).RetryHint.TotalSeconds);
        await engine.Throttle.EndLeaseAsync(other.Lease!);
        Assert.True((await engine.Throttle.AcquireAsync(request)).IsAllowed);
    }

    [Fact]
    public async Task Repeat_ThatMayWaitForALease_IsNotRefusedByItsOwnCharge()
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("a", 1, "10m", "user"), OneCredit("b"));
        var request = Wait(5) with { Id = new("id") };
        var first = await engine.Throttle.AcquireAsync(request);

        var repeat = await engine.Throttle.AcquireAsync(request);

        Assert.Equal((true, first.Lease), (repeat.IsAllowed, repeat.Lease));
    }

    [Theory]
    [MemberData(nameof(NamesOfPausedLimits))]
    public async Task Pause_UnderAnyLimit_RefusesUntilItsEndAndCostsNothing(string limit)
    {
        await using var engine = await StartAsync(PausedRule(limit));

        var paused = await engine.Throttle.PauseAsync(Wait(0), Ban);

        Assert.Equal((false, Ban, "a", "1"), (paused.IsAllowed, paused.RetryAfter, paused.Rule!.Id, paused.Key));
        Assert.Equal(Ban, (await engine.Throttle.AcquireAsync(Wait(4))).RetryAfter);
        Assert.Equal(Ban, (await engine.Throttle.PeekAsync(Wait(0))).RetryAfter);
        Assert.True((await engine.Throttle.AcquireAsync([("user", "2")])).IsAllowed);
        await engine.AdvanceAsync(Ban - TimeSpan.FromTicks(1));
        Assert.Equal(TimeSpan.FromTicks(1), (await engine.Throttle.AcquireAsync(Wait(0))).RetryAfter);
        await engine.AdvanceAsync(TimeSpan.FromTicks(1));
        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")], cost: 10)).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(NamesOfPausedLimits))]
    public async Task Pause_CallersThatMayWait_ResumeAtTheRateOfTheirRule(string limit)
    {
        await using var engine = await StartAsync(PausedRule(limit));
        await engine.Throttle.PauseAsync(Wait(0), Ban);

        var end = engine.Now + Ban;

        var waiting = Enumerable.Range(0, 3).Select(_ => engine.Throttle.ReserveAsync(Wait(60)).AsTask()).ToArray();
        await engine.SettleAsync();
        Assert.Equal(10, (await engine.Throttle.InspectAsync("a", "1"))?.Limiter.Remaining);
        Assert.DoesNotContain(waiting, caller => caller.IsCompleted);
        await engine.AdvanceAsync(Ban);

        var (interval, served) = (PausedLimits[limit].Interval, await Task.WhenAll(waiting).WaitAsync(Patience.OfTest));
        Assert.Equal([0, interval, 2 * interval], served.Select(decision => decision.Delay.TotalSeconds).Order());
        Assert.All(served, decision => Assert.Equal((true, end + decision.Delay), (decision.IsAllowed, decision.At)));
    }

    [Theory]
    [MemberData(nameof(NamesOfPausedLimits))]
    public async Task Pause_LastTurnComesBack_IsFreeAgainWithItsPermit(string limit)
    {
        await using var engine = await StartAsync(PausedRule(limit));
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        await engine.AdvanceAsync(Ban);
        await engine.Throttle.ReserveAsync(Wait(60));
        var last = await engine.Throttle.ReserveAsync(Wait(60));

        Assert.True(await engine.Throttle.ReturnAsync(last));

        var next = await engine.Throttle.ReserveAsync(Wait(60));
        Assert.Equal((last.Delay, last.Remaining), (next.Delay, next.Remaining));
    }

    [Fact]
    public async Task Pause_OfAQuotaBesideARateForAllHosts_LeavesThatRateToOthersAndResumesAtIt()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("all", 3, "2/s"), LimitBy.Credits("paid", 10, 10, "host"));
        ThrottleRequest one = new([("host", "one.test")], MaxWait: TimeSpan.FromMinutes(1)), two = one with { Attributes = [("host", "two.test")] };
        await engine.Throttle.PauseAsync(one, Ban);
        var waiting = Enumerable.Range(0, 3).Select(_ => engine.Throttle.ReserveAsync(one).AsTask()).ToArray();
        await engine.SettleAsync();

        await Eventually.IsTrueAsync(
            async () => (await engine.Throttle.PeekAsync(two with { Cost = 3, MaxWait = default })).IsAllowed, "the waiting callers hold nothing");
        await engine.AdvanceAsync(Ban);

        Assert.Equal([0, 0.5, 1], (await Task.WhenAll(waiting).WaitAsync(Patience.OfTest)).Select(decision => decision.Delay.TotalSeconds).Order());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pause_UnderTwoRates_ResumesOneByOne(bool isOfBalance)
    {
        var paused = isOfBalance ? LimitBy.Credits("own", 10, 10, "host") : LimitBy.TokenBucket("own", 3, "2/s", "host");
        await using var engine = await StartAsync(LimitBy.TokenBucket("all", 3, "2/s"), LimitBy.SlidingLog("log", 50, "10s"), paused);
        var request = new ThrottleRequest([("host", "one.test")], MaxWait: TimeSpan.FromMinutes(1));
        await engine.Throttle.PauseAsync(request, Ban);
        var waiting = Enumerable.Range(0, 3).Select(_ => engine.Throttle.ReserveAsync(request).AsTask()).ToArray();
        await engine.SettleAsync();

        await engine.AdvanceAsync(Ban);

        var decisions = await Task.WhenAll(waiting).WaitAsync(Patience.OfTest);
        Assert.Equal([0, 0.5, 1], decisions.Select(decision => decision.Delay.TotalSeconds).Order());
    }

    [Fact]
    public async Task Pause_CallerIsCancelled_LeavesAndTakesNothing()
    {
        await using var engine = await StartAsync(PausedRule("credits"));
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        using var cancel = new CancellationTokenSource();
        var waiting = engine.Throttle.AcquireAsync(Wait(60), cancel.Token).AsTask();
        await engine.SettleAsync();

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await engine.AdvanceAsync(Ban);
        Assert.Equal(9, (await engine.Throttle.AcquireAsync(Wait(0))).Remaining);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Pause_WhileACallerWaits_KeepsItBackAndChargesItOnce(bool hasQuota, bool hasId)
    {
        var (rate, quota) = (LimitBy.TokenBucket("rate", 1, "1/s", "user"), PausedRule("month"));
        await using var engine = await StartAsync(hasQuota ? [rate, quota] : [rate]);
        await engine.Throttle.AcquireAsync(Wait(0));
        var waiting = engine.Throttle.AcquireAsync(Wait(10) with { Id = hasId ? new("call") : null }).AsTask();
        await engine.SettleAsync();
        var end = engine.Now + Ban;

        await engine.Throttle.PauseAsync(Wait(0), Ban);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));

        await Eventually.IsTrueAsync(
            async () => (await engine.Throttle.InspectAsync("rate", "1"))?.Limiter.Remaining == 1, "the caller has given its permit back");
        await engine.SettleAsync();
        Assert.False(waiting.IsCompleted);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(4));
        var served = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal((true, end), (served.IsAllowed, served.At));
        Assert.Equal(hasQuota ? 8 : null, (await engine.Throttle.InspectAsync("a", "1"))?.Limiter.Remaining);
    }

    [Theory]
    [InlineData("fixed-window")]
    [InlineData("sliding-window")]
    [InlineData("sliding-log")]
    public async Task Pause_WhoseWindowDoesNotTakeThePermitOfAnIdBack_StillKeepsItsCallerBack(string algorithm)
    {
        Rule[] rules = [LimitBy.FixedWindow("a", 1, "1s", "user"), LimitBy.SlidingWindow("a", 1, "1s", "user"), LimitBy.SlidingLog("a", 1, "1s", "user")];
        await using var engine = await StartAsync(rules.Single(rule => rule.Limit.Algorithm == algorithm));
        await engine.Throttle.AcquireAsync(Wait(0));
        var turn = (await engine.Throttle.PeekAsync(Wait(10))).Delay;
        var waiting = engine.Throttle.AcquireAsync(Wait(10) with { Id = new("call") }).AsTask();
        await engine.SettleAsync();
        await engine.Throttle.ReserveAsync(Wait(10));

        await engine.Throttle.PauseAsync(Wait(0), TimeSpan.FromMinutes(1));
        await engine.AdvanceAsync(turn);

        var refused = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal((false, TimeSpan.FromMinutes(1) - turn), (refused.IsAllowed, refused.RetryAfter));
    }

    [Fact]
    public async Task Pause_LongerThanAWaitingCallerMayWait_RefusesItAndGivesItsPermitsBack()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("rate", 1, "1/s", "user"), PausedRule("credits"));
        await engine.Throttle.AcquireAsync(Wait(0));
        var waiting = engine.Throttle.AcquireAsync(Wait(2)).AsTask();
        await engine.SettleAsync();

        await engine.Throttle.PauseAsync(Wait(0), Ban);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));

        var refused = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal((false, TimeSpan.FromSeconds(4)), (refused.IsAllowed, refused.RetryAfter));
        Assert.Equal(9, (await engine.Throttle.InspectAsync("a", "1"))?.Limiter.Remaining);
    }

    [Fact]
    public async Task Pause_CallersArriveJustAfterItsEnd_AreSpreadButLaterOnesHaveTheBurst()
    {
        await using var engine = await StartAsync(PausedRule("token bucket"));
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        await engine.AdvanceAsync(Ban);

        Assert.Equal(TimeSpan.Zero, (await engine.Throttle.ReserveAsync(Wait(60))).Delay);
        Assert.Equal(TimeSpan.FromSeconds(0.5), (await engine.Throttle.ReserveAsync(Wait(60))).Delay);

        await engine.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(TimeSpan.Zero, (await engine.Throttle.ReserveAsync(Wait(60))).Delay);
        Assert.Equal(TimeSpan.Zero, (await engine.Throttle.ReserveAsync(Wait(60) with { Cost = 9 })).Delay);
    }

    [Fact]
    public async Task Pause_OfLeases_LetsTheLineWaitUntilItsEnd()
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("a", 2, "1m", "user"));
        await engine.Throttle.PauseAsync(Wait(0), Ban);

        Assert.Equal(Ban, (await engine.Throttle.AcquireAsync(Wait(4))).RetryAfter);
        var waiting = engine.Throttle.AcquireAsync(Wait(10)).AsTask();
        await engine.AdvanceAsync(TimeSpan.FromSeconds(4));
        Assert.False(waiting.IsCompleted);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));

        var served = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal((true, engine.Now, 1), (served.IsAllowed, served.At, served.Remaining));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pause_AfterAPermitWasGranted_KeepsItFromStarting(bool isSpaced)
    {
        await using var engine = await StartAsync(isSpaced ? LimitBy.Spacing("a", "1s", 5, "user") : PausedRule("month"));
        var permit = await engine.Throttle.PermitAsync(Wait(0));

        await engine.Throttle.PauseAsync(Wait(0), Ban);

        Assert.Equal(PermitOutcome.Expired, await permit.StartAsync());
        await permit.DisposeAsync();
        await engine.AdvanceAsync(Ban);
        var next = await engine.Throttle.ReserveAsync(Wait(0));
        Assert.True(isSpaced || next.Remaining == 9);
        Assert.Equal(PermitOutcome.Started, (await engine.Throttle.Spacing.StartAsync(next)).Outcome);
    }

    [Fact]
    public async Task Pause_RepeatedRequest_IsToldTheRestOfItsDelay()
    {
        await using var engine = await StartAsync(PausedRule("token bucket"));
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        await engine.AdvanceAsync(Ban);
        await engine.Throttle.ReserveAsync(Wait(60) with { Cost = 8 });
        var request = Wait(60) with { Id = new("call") };
        await engine.Throttle.ReserveAsync(request);

        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal(TimeSpan.FromSeconds(3), (await engine.Throttle.ReserveAsync(request)).Delay);
    }

    [Fact]
    public async Task Pause_Several_TheLatestEndCountsUpToAnHour()
    {
        await using var engine = await StartAsync(PausedRule("token bucket"));

        Assert.True((await engine.Throttle.PauseAsync(Wait(0), TimeSpan.Zero)).IsAllowed);
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        Assert.Equal(Ban, (await engine.Throttle.PauseAsync(Wait(0), TimeSpan.FromSeconds(1))).RetryAfter);
        Assert.Equal(TimeSpan.FromHours(1), (await engine.Throttle.PauseAsync(Wait(0), TimeSpan.MaxValue)).RetryAfter);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await engine.Throttle.PauseAsync(Wait(0), -Ban));
        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await engine.Throttle.PauseAsync(new() { Rule = "none" }, Ban));
    }

    [Fact]
    public async Task Pause_ThenReset_EndsAndTheBucketRefills()
    {
        await using var engine = await StartAsync(PausedRule("token bucket"));
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        await engine.AdvanceAsync(Ban);
        await engine.Throttle.ReserveAsync(Wait(60) with { Cost = 8 });
        await engine.Throttle.ReserveAsync(Wait(60));
        await engine.Throttle.PauseAsync(Wait(0), TimeSpan.FromMinutes(10));

        Assert.True(await engine.Throttle.ResetAsync("a", "1"));

        Assert.True((await engine.Throttle.AcquireAsync([("user", "1")], cost: 10)).IsAllowed);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(1, (await engine.Throttle.AcquireAsync(Wait(0))).Remaining);
    }

    [Theory]
    [InlineData("token bucket", "token bucket that fills slowly")]
    [InlineData("token bucket", "month")]
    [InlineData("month", "credits")]
    [InlineData("credits", "lockout")]
    public async Task Pause_ThenAnotherLimit_Lasts(string from, string to)
    {
        await using var engine = await StartAsync(PausedRule(from));
        await engine.Throttle.PauseAsync(Wait(0), Ban);

        await engine.Rules.ReplaceAsync([PausedRule(to)]);

        Assert.Equal(Ban, (await engine.Throttle.AcquireAsync(Wait(0))).RetryAfter);
        await engine.AdvanceAsync(Ban);
        Assert.Equal(9, (await engine.Throttle.AcquireAsync(Wait(0))).Remaining);
    }

    [Fact]
    public async Task Pause_ByACallerOfOnePlan_HoldsTheKeyUnderAnother()
    {
        await using var engine = await StartAsync(PausedRule("token bucket") with { Plans = new("plan", [new("pro", PausedLimits["month"].Limit)]) });
        await engine.Throttle.PauseAsync(Wait(0), Ban);
        Attributes pro = [("user", "1"), ("plan", "pro")];

        Assert.Equal(Ban, (await engine.Throttle.PeekAsync(new(pro))).RetryAfter);
        Assert.Equal(Ban, (await engine.Throttle.AcquireAsync(pro)).RetryAfter);
    }

    [Fact]
    public async Task Pause_RulesOfAHostBesideOthers_StopsOnlyThatHost()
    {
        await using var engine = await StartAsync(
            LimitBy.TokenBucket("all", 10, "1/s"),
            LimitBy.TokenBucket("per-host", 10, "1/s", "host"),
            LimitBy.TokenBucket("of-one", 10, "1/s") with { Match = [new("host", ["one.test"])] },
            LimitBy.TokenBucket("shadow", 10, "1/s", "host") with { Mode = RuleMode.Shadow },
            LimitBy.Unlimited("free", "host"));

        var paused = await engine.Throttle.PauseAsync(new([("host", "one.test")]), Ban);

        Assert.Equal(["per-host", "of-one"], paused.Rules.Select(rule => rule.Rule.Id));
        Assert.True((await engine.Throttle.AcquireAsync([("host", "two.test")])).IsAllowed);
        Assert.Equal("all", Assert.Single((await engine.Throttle.PauseAsync(new([]), Ban)).Rules).Rule.Id);
        Assert.Empty((await engine.Throttle.PauseAsync(new() { Rule = "free" }, Ban)).Rules);
    }

    [Fact]
    public async Task Pause_OfAHostWithoutARule_LeavesTheRuleForAllHostsAlone()
    {
        await using var engine = await StartAsync(
            LimitBy.TokenBucket("all", 10, "1/s"), LimitBy.TokenBucket("of-one", 10, "1/s") with { Match = [new("host", ["one.test"])] });

        Assert.Empty((await engine.Throttle.PauseAsync(new([("host", "other.test")]), Ban)).Rules);
        Assert.True((await engine.Throttle.AcquireAsync([("host", "one.test")])).IsAllowed);
    }

    [Fact]
    public async Task Pause_OfAKeyThatAnOverrideFrees_HoldsNobodyBackAndKeepsTheBalance()
    {
        await using var engine = await StartAsync(PausedRule("credits"));
        await engine.Throttle.AcquireAsync(Wait(0));
        await engine.Throttle.PauseAsync(Wait(0), Ban);

        await engine.Rules.SetOverrideAsync(new("a", "1", new UnlimitedSpec(), EditNote.Program));
        await engine.SpreadOverridesAsync();

        await using var permit = await engine.Throttle.PermitAsync(Wait(0));
        Assert.Equal(PermitOutcome.Started, await permit.StartAsync());
        await engine.Rules.RemoveOverrideAsync("a", "1");
        await engine.SpreadOverridesAsync();
        await engine.AdvanceAsync(Ban);
        Assert.Equal(8, (await engine.Throttle.AcquireAsync(Wait(0))).Remaining);
    }

    [Fact]
    public async Task Pause_ByRuleAndKey_NeedsNoAttributeOfTheCost()
    {
        await using var engine = await StartAsync(PausedRule("token bucket") with { Cost = Cost.Parse("tokens") });

        await engine.Throttle.PauseAsync(new() { Rule = "a", Key = "1" }, Ban);

        Assert.Equal(Ban, (await engine.Throttle.AcquireAsync([("user", "1"), ("tokens", "3")])).RetryAfter);
    }

    private static Rule PausedRule(string limit) => LimitBy.Unlimited("a", "user") with { Limit = PausedLimits[limit].Limit };

    private static Rule OneCredit(string id) => LimitBy.Credits(id, 5, 1, "user");
}
