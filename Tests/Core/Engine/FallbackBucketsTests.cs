using System.Diagnostics.Metrics;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

public sealed class FallbackBucketsTests : FallbackSetup
{
    [Theory]
    [InlineData("token-bucket")]
    [InlineData("gcra")]
    [InlineData("leaky-bucket")]
    [InlineData("fixed-window")]
    [InlineData("sliding-window")]
    [InlineData("sliding-log")]
    [InlineData("concurrency")]
    public async Task Link_Flaps_EachBucketGivesOneLimit(string algorithm)
    {
        Rules.Replace([Login with { Limit = Threes.Single(rule => rule.Limit.Algorithm == algorithm).Limit }]);
        var decisions = new List<Decision>();

        for (var call = 0; call < 20; call++)
        {
            Link.IsCut = call % 2 == 0;
            decisions.Add(await Engine.AcquireAsync(call % 4 < 2 ? Ann : Ann with { Id = new($"{call}") }));
        }

        Assert.Equal(3, decisions.Count(decision => decision is { IsAllowed: true, IsLocal: true }));
        Assert.Equal(3, decisions.Count(decision => decision is { IsAllowed: true, IsLocal: false }));
        Assert.Equal(10, decisions.Count(decision => decision.IsLocal));
        Assert.All(decisions, decision => Assert.Null(decision.Error));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SpacedCalls_GrantedLocally_StartInTurn(bool keepsDecision)
    {
        Rules.Replace([Login with { Limit = new SpacingSpec(TimeSpan.FromMilliseconds(100).Ticks, Reservations: 3) }]);
        Time.Advance(TimeSpan.FromTicks(12_345));
        Link.IsCut = true;
        var call = Ann with { MaxWait = TimeSpan.FromSeconds(1) };
        Decision[] granted = [await Engine.ReserveAsync(call), await Engine.ReserveAsync(call), await Engine.ReserveAsync(call)];

        var outcomes = new List<PermitOutcome>();
        foreach (var decision in granted)
        {
            var start = keepsDecision ? await Engine.StartAsync(decision) : await Engine.StartAsync(call, decision.At);
            outcomes.Add(start.Outcome);
        }

        Assert.Equal([PermitOutcome.Started, PermitOutcome.Wait, PermitOutcome.Wait], outcomes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_RefusedByOneRule_CostsTheOtherNothing(bool hasId)
    {
        Rules.Replace([Login, LimitBy.Credits("paid", 5, 5, "account")]);
        Link.IsCut = true;
        var calls = 0;

        Assert.Equal(3, await CountAsync("ann"));
        Assert.Equal(2, await CountAsync("bob"));
        Assert.True((await Engine.PeekAsync(new([("user", "bob")]))).IsAllowed);
        Assert.False((await Engine.PeekAsync(new([("user", "bob")], 2))).IsAllowed);

        async Task<int> CountAsync(string user)
        {
            var requests = Enumerable.Range(0, 6)
                .Select(_ => new ThrottleRequest([("user", user), ("account", "a")]) { Id = hasId ? new($"{calls++}") : null });
            return (await Engine.ReserveEachAsync([.. requests])).Count(decision => decision.IsAllowed);
        }
    }

    [Fact]
    public async Task Request_RepeatedInAnOutage_CountsOnce()
    {
        Link.IsCut = true;
        await Engine.AcquireAsync(Ann with { Id = new("one") });

        var repeat = await Engine.AcquireAsync(Ann with { Id = new("one") });

        Assert.Equal((true, true, 2), (repeat.IsRepeated, repeat.IsLocal, repeat.Remaining));
    }

    [Fact]
    public async Task Lease_GrantedLocally_IsRenewedAndEndedAfterTheOutage()
    {
        Rules.Replace([LimitBy.Concurrency("login", 1, "1m", "user") with { OnError = OnError.Local }]);
        Link.IsCut = true;
        var lease = (await Engine.AcquireAsync(Ann)).Lease!;
        var waiting = Engine.AcquireAsync(Ann with { MaxWait = TimeSpan.FromSeconds(30) }).AsTask();
        Link.IsCut = false;

        Assert.NotNull(await Engine.RenewLeaseAsync(lease));
        Assert.False(waiting.IsCompleted);
        Assert.True(await Engine.EndLeaseAsync(lease));

        Assert.True(await waiting is { IsAllowed: true, IsLocal: true });
    }

    [Fact]
    public async Task Caller_ThatMayWait_GetsALaterInstant()
    {
        var login = LimitBy.TokenBucket("login", 1, "1/s", "user") with { OnError = OnError.Local };
        Rules.Replace([login, LimitBy.TokenBucket("all", 9, "1/s")]);
        Link.IsCut = true;
        var decisions = new List<Decision>();

        for (var call = 0; call < 3; call++)
        {
            decisions.Add(await Engine.ReserveAsync(Ann with { MaxWait = TimeSpan.FromSeconds(1.5) }));
        }

        Assert.Equal([(true, 0), (true, 1), (false, 0)], decisions.Select(decision => (decision.IsAllowed, decision.Delay.TotalSeconds)));
        Assert.All(decisions, decision => Assert.True(decision.IsLocal));
    }

    [Fact]
    public async Task Key_WithAnOverrideAndOtherSpellings_HasOneLocalCount()
    {
        Rules.Replace([LimitBy.SlidingLog("login", 3, "1d", "authorization") with { OnError = OnError.Local }]);
        await Rules.SetOverrideAsync(new("login", "Bearer T", LimitBy.SlidingLog("any", 5, "1d").Limit, EditNote.Program));
        Link.IsCut = true;
        string[] schemes = ["Bearer", "bearer", "BEARER", "bEarer", "beArer", "beaRer", "bearEr"];
        var requests = schemes.Select(scheme => new ThrottleRequest([("authorization", $"{scheme} T")]));

        var decisions = await Engine.ReserveEachAsync([.. requests]);

        Assert.Equal(5, decisions.Count(decision => decision.IsAllowed));
    }

    [Fact]
    public async Task Keys_BeyondTheMemory_FailOpenAndFreeNobody()
    {
        Link.IsCut = true;
        await Engine.AcquireAsync(Ann with { Cost = 3 });
        var requests = Enumerable.Range(0, 30_000).Select(user => new ThrottleRequest([("user", $"{user}")]));

        var flood = await Engine.ReserveEachAsync([.. requests]);

        Assert.True(flood[0].IsLocal);
        Assert.True(flood[^1] is { IsAllowed: true, IsLocal: false, Error.Reason: FailureReason.OwnerUnreachable });
        Assert.False((await Engine.AcquireAsync(Ann)).IsAllowed);
    }

    [Fact]
    public async Task LocalAnswers_AreCountedByOutcome()
    {
        var outcomes = new List<object?>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == Instruments.Meter && instrument.Name == "throttle.decisions.local")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => outcomes.Add(tags[1].Value));
        listener.Start();

        await Engine.AcquireAsync(Ann);
        Link.IsCut = true;
        await Engine.AcquireAsync(Ann with { Cost = 3 });
        await Engine.AcquireAsync(Ann);

        Assert.Equal(["allowed", "refused"], outcomes);
    }

    [Fact]
    public void Rules_ThatCannotBeCountedLocally_AreRefused()
    {
        Rule[][] sets =
        [
            [LimitBy.Credits("paid", 5, 5, "user") with { OnError = OnError.Local }],
            [LimitBy.Queue("mail", 5, "1/s", "user") with { OnError = OnError.Local }],
            [Login with { Overflow = "paid" }, LimitBy.Credits("paid", 5, 5, "user")],
            [Login with { Id = "first", OnError = OnError.Deny, Overflow = "login" }, Login],
        ];

        Assert.All(sets, rules => Assert.Contains("local", Assert.Throws<InvalidRulesException>(() => new RuleSet(rules)).Message));
    }
}
