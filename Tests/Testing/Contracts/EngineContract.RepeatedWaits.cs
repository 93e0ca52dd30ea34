using Throttle.Core;

namespace Throttle.Testing;

/// <content>A request is repeated while its first call waits a minute for the rule <c>api</c>.</content>
public abstract partial class EngineContract
{
    private static readonly ThrottleRequest RepeatedWaiter = Patient("1") with { Id = new("waiting"), MaxWait = TimeSpan.FromMinutes(20) };

    public static TheoryData<string, string> RepeatedWaits()
    {
        var cases = new TheoryData<string, string>();
        foreach (var rules in new[] { "one rate", "rate and credits", "rate and overflow" })
        {
            cases.Add(rules, "waits");
            cases.Add(rules, "is cancelled");
            cases.Add(rules, "has reserved");
        }

        return cases;
    }

    public static TheoryData<string, string, int> PausedRepeats()
    {
        var cases = new TheoryData<string, string, int>();
        foreach (var row in RepeatedWaits())
        {
            cases.Add((string)row[0], (string)row[1], 2);
            cases.Add((string)row[0], (string)row[1], 8);
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(RepeatedWaits))]
    public async Task RepeatedWait_BlockedMeanwhile_IsRefused(string rules, string first)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (calls, balance) = await BeginRepeatedWaitAsync(engine, first);

        await EditAsync(engine, RulesOfWait(rules), "blocking override");
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.All(await Task.WhenAll(calls).WaitAsync(Patience.OfTest), decision => Assert.False(decision.IsAllowed));
        Assert.Equal(first == "has reserved" ? balance - PriceUnder(rules) : balance, await BalanceAsync(engine));
    }

    /// <summary>The longer pause outlasts the five minutes for which an id is kept.</summary>
    [Theory]
    [MemberData(nameof(PausedRepeats))]
    public async Task RepeatedWait_PausedMeanwhile_GoesAfterThePauseAndPaysOnce(string rules, string first, int minutes)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (calls, balance) = await BeginRepeatedWaitAsync(engine, first);

        await PauseRuleAsync(engine, "api", minutes);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await engine.SettleWaitersAsync(calls.Length, TimeSpan.FromMinutes(minutes - 1));

        Assert.DoesNotContain(calls, call => call.IsCompleted);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(minutes - 1));
        Assert.All(await Task.WhenAll(calls).WaitAsync(Patience.OfTest), decision => Assert.True(decision.IsAllowed));
        Assert.Equal(balance - PriceUnder(rules), await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("one rate", "api")]
    [InlineData("rate and credits", "api")]
    [InlineData("rate and credits", "paid")]
    [InlineData("rate and overflow", "api")]
    [InlineData("rate and overflow", "quota")]
    [InlineData("rate and overflow", "paid")]
    public async Task RepeatedWait_PausedBeyondItsWait_IsRefusedAndPaysNothing(string rules, string paused)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (calls, balance) = await BeginRepeatedWaitAsync(engine, "waits");

        await engine.Throttle.PauseAsync(Patient("1") with { Rule = paused }, TimeSpan.FromMinutes(31));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        var decisions = await Task.WhenAll(calls).WaitAsync(Patience.OfTest);
        Assert.All(decisions, decision => Assert.Equal((false, TimeSpan.FromMinutes(30)), (decision.IsAllowed, decision.RetryAfter)));
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    [Theory]
    [InlineData("one rate", 0)]
    [InlineData("one rate", 59)]
    [InlineData("rate and credits", 0)]
    [InlineData("rate and credits", 59)]
    [InlineData("rate and overflow", 0)]
    [InlineData("rate and overflow", 59)]
    public async Task RepeatedWait_ThatCannotWaitForTheInstant_IsRefusedUntilThenAndPaysOnce(string rules, int seconds)
    {
        await using var engine = await StartAsync(RulesOfWait(rules));
        var (waiting, balance) = await BeginWaitAsync(engine, hasId: true);
        var hasty = RepeatedWaiter with { MaxWait = TimeSpan.FromSeconds(seconds) };

        var acquired = await engine.Throttle.AcquireAsync(hasty).AsTask().WaitAsync(Patience.OfTest);
        var reserved = await engine.Throttle.ReserveAsync(hasty);

        Assert.Equal((false, TimeSpan.FromMinutes(1)), (acquired.IsAllowed, acquired.RetryAfter));
        Assert.Equal((false, TimeSpan.FromMinutes(1)), (reserved.IsAllowed, reserved.RetryAfter));
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.True((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.True(await engine.Throttle.AcquireAsync(hasty) is { IsAllowed: true, IsRepeated: true });
        Assert.Equal(balance - PriceUnder(rules), await BalanceAsync(engine));
    }

    [Fact]
    public async Task RepeatedWait_RefusedAndThenItsFirstCallIsBlocked_PaysNothing()
    {
        await using var engine = await StartAsync(RulesOfWait("rate and overflow"));
        var (waiting, balance) = await BeginWaitAsync(engine, hasId: true);
        await engine.Throttle.ReserveAsync(RepeatedWaiter with { MaxWait = TimeSpan.Zero });

        await OverrideAsync(engine, "1", Unpaid);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.False((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        Assert.Equal(balance, await BalanceAsync(engine));
    }

    private static int PriceUnder(string rules) => rules == "one rate" ? 0 : 1;

    /// <returns>The calls that still wait, and the balance before them.</returns>
    private static async Task<(Task<Decision>[] Calls, long Balance)> BeginRepeatedWaitAsync(EngineHarness engine, string first)
    {
        await engine.Throttle.AcquireAsync([("user", "1")]);
        var balance = await BalanceAsync(engine);
        using var leaving = new CancellationTokenSource();
        var firstCall = first == "has reserved"
            ? engine.Throttle.ReserveAsync(RepeatedWaiter).AsTask()
            : engine.Throttle.AcquireAsync(RepeatedWaiter, leaving.Token).AsTask();
        await engine.SettleAsync();
        var repeat = engine.Throttle.AcquireAsync(RepeatedWaiter).AsTask();
        await engine.SettleAsync();
        if (first == "is cancelled")
        {
            await leaving.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => firstCall);
            await engine.SettleAsync();
        }

        return (first == "waits" ? [firstCall, repeat] : [repeat], balance);
    }
}
