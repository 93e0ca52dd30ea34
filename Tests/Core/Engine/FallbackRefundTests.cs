using System.Text.Json;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Engine;

/// <summary>Permits go back to the bucket that has paid.</summary>
public sealed class FallbackRefundTests : FallbackSetup
{
    [Theory]
    [InlineData("decision")]
    [InlineData("decision with an id")]
    [InlineData("instant")]
    [InlineData("attributes alone")]
    [InlineData("id")]
    [InlineData("hold")]
    public async Task LocalPermits_ReturnedAfterTheOutage_GoToTheLocalBucket(string way)
    {
        await Engine.AcquireAsync(Ann with { Cost = 3 });
        Time.Advance(TimeSpan.FromSeconds(2));
        var request = way is "decision" or "instant" or "attributes alone" ? Ann : Ann with { Id = new("one") };
        Link.IsCut = true;
        var granted = await Engine.AcquireAsync(request);
        Link.IsCut = false;
        Time.Advance(TimeSpan.FromSeconds(5));

        var isReturned = way switch
        {
            "instant" => (await Engine.ReturnAsync(request, granted.At)).IsReturned,
            "id" or "attributes alone" => (await Engine.ReturnAsync(request)).IsReturned,
            "hold" => (await Engine.SettleAsync(granted.Hold!, 0))[0].Settlement is { Charged: 0 },
            _ => await Engine.ReturnAsync(granted),
        };

        Assert.True(isReturned);
        Assert.False((await Real.PeekAsync(Ann)).IsAllowed);
        Link.IsCut = true;
        Assert.True((await Engine.AcquireAsync(Ann with { Cost = 3 })).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LocalPermits_RefundedThroughAnotherProcess_DoNotReachTheRealBucket(bool hasId)
    {
        await Engine.AcquireAsync(Ann with { Cost = 3 });
        var other = StartOtherProcess();
        var request = hasId ? Ann with { Id = new("one") { IsOfRefund = true } } : Ann;
        Time.Advance(TimeSpan.FromTicks(12_345_678));
        Link.IsCut = true;
        var granted = await Engine.AcquireAsync(request);

        var seconds = (decimal)(granted.At - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerSecond;
        var inDouble = JsonSerializer.Deserialize<double>(JsonSerializer.Serialize(seconds));
        var inJson = JsonSerializer.Deserialize<decimal>(JsonSerializer.Serialize(inDouble));
        var at = DateTimeOffset.UnixEpoch.AddTicks((long)(inJson * TimeSpan.TicksPerSecond));
        var refunded = await other.ReturnAsync(request, granted.At);
        var rounded = await other.ReturnAsync(request, at);

        Assert.True(refunded is { IsReturned: false, Error: null });
        Assert.False(rounded.IsReturned);
        Assert.False((await Real.PeekAsync(Ann)).IsAllowed);
    }

    [Theory]
    [InlineData("token-bucket")]
    [InlineData("gcra")]
    [InlineData("leaky-bucket")]
    [InlineData("fixed-window")]
    [InlineData("sliding-window")]
    [InlineData("sliding-log")]
    public async Task Permits_RefundedWithTheirInstant_GoToTheirOwnBucketAtAnyTime(string algorithm)
    {
        Rules.Replace([Login with { Limit = Threes.Single(rule => rule.Limit.Algorithm == algorithm).Limit }]);
        for (var tick = 0; tick < 30; tick++)
        {
            var user = new ThrottleRequest([("user", $"{tick}")], 3);
            Link.IsCut = true;
            var local = await Engine.AcquireAsync(user);
            Link.IsCut = false;
            var real = await Engine.AcquireAsync(user);
            Time.Advance(TimeSpan.FromTicks(TimeSpan.TicksPerMillisecond + 1));

            await Engine.ReturnAsync(user, local.At);
            Assert.False((await Real.PeekAsync(user)).IsAllowed);
            await Engine.ReturnAsync(user, real.At);
            var isRealFull = (await Real.PeekAsync(user)).IsAllowed;
            Link.IsCut = true;

            Assert.True((await Engine.PeekAsync(user)).IsAllowed);
            Assert.True(isRealFull || tick == 0, $"tick {tick}");
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Request_CountedLocallyByOneRule_IsRefundedToTheRealBucketsOfTheOthers(bool hasId, bool isElsewhere)
    {
        var refunding = isElsewhere ? StartOtherProcess() : Engine;
        for (var round = 0; round < 20; round++)
        {
            Rules.Replace([Login with { Id = $"a{round}" }, Login, Login with { Id = $"b{round}" }]);
            var user = new ThrottleRequest([("user", $"{round}")], 3);
            var request = user with { Id = hasId ? new("one") : null };
            await Real.AcquireAsync(user with { Rule = "login" });
            Link.IsCut = true;
            var granted = await Engine.AcquireAsync(request);
            Link.IsCut = false;
            Time.Advance(TimeSpan.FromTicks(12_345_678));

            await refunding.ReturnAsync(request, granted.At);

            var levels = (await Real.PeekAsync(user with { Cost = 0 })).Rules.Select(rule => rule.Limiter.Remaining);
            Assert.Equal([3, 0, 3], levels);
        }
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    [InlineData(4, false)]
    [InlineData(7, false)]
    public async Task Request_CountedLocallyByAnyOfItsRules_IsRefundedToTheRealBucketsOfTheOthers(int rules, bool isElsewhere)
    {
        var refunding = isElsewhere ? StartOtherProcess() : Engine;
        for (var cut = 1; cut < 1 << rules; cut++)
        {
            var (request, at, areCut) = await GrantMixedAsync(rules, cut);

            await refunding.ReturnAsync(request, at);

            Assert.Equal(areCut.Select(isCut => isCut ? 0L : 3), await RealLevelsAsync(request));
        }
    }

    [Fact]
    public async Task Request_OfManyRules_RefundedElsewhere_LosesNoRealRefund()
    {
        var other = StartOtherProcess();
        for (var cut = 1; cut < 1 << 7; cut++)
        {
            var (request, at, areCut) = await GrantMixedAsync(7, cut);

            await other.ReturnAsync(request, at);

            Assert.All((await RealLevelsAsync(request)).Where((_, rule) => !areCut[rule]), level => Assert.Equal(3, level));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_RefundedAfterARuleWasAddedOrRuleByRule_ReachesOnlyTheBucketsThatPaid(bool isByRule)
    {
        for (var cut = 1; cut < 1 << 3; cut++)
        {
            var (request, at, areCut) = await GrantMixedAsync(3, cut);
            var granting = Rules.Current.Rules;
            Rules.Replace(isByRule ? granting : [.. granting, Login with { Id = "0" }]);

            foreach (var refund in isByRule ? granting.Select(rule => request with { Rule = rule.Id }) : [request])
            {
                await Engine.ReturnAsync(refund, at);
            }

            Assert.Equal(areCut.Select(isCut => isCut ? 0L : 3), (await RealLevelsAsync(request)).Take(3));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(TimeSpan.TicksPerMicrosecond)]
    public async Task RealPermits_GrantedAtAnyTickOfAMillisecond_AreRefunded(long precision)
    {
        Rules.Replace([LimitBy.FixedWindow("login", 1, "1d", "user") with { OnError = OnError.Local }]);
        for (var tick = 0; tick < TimeSpan.TicksPerMillisecond; tick++)
        {
            var granted = await Engine.AcquireAsync(Ann);
            Time.Advance(TimeSpan.FromTicks(1));

            var refunded = await Engine.ReturnAsync(Ann, granted.At.AddTicks(-(granted.At.UtcTicks % precision)));

            Assert.True(granted.IsAllowed && refunded is { IsReturned: true, IsLocal: false }, $"tick {tick}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RealPermits_RefundedWithTheCallersOwnClock_ComeBackIfThatHasMicrosecondsOrThereIsAnId(bool hasId)
    {
        Rules.Replace([LimitBy.FixedWindow("login", 1, "1d", "user") with { OnError = OnError.Local }]);
        for (var step = 0; step < 400; step++)
        {
            var request = Ann with { Id = hasId ? new($"{step}") : null };
            await Engine.AcquireAsync(request);

            var refunded = await Engine.ReturnAsync(request, Time.GetUtcNow());

            Assert.True(refunded is { IsReturned: true, IsLocal: false }, $"step {step}");
            Time.Advance(TimeSpan.FromTicks(hasId ? 1 : TimeSpan.TicksPerMicrosecond));
        }
    }

    [Fact]
    public async Task RealPermits_RefundedWithAMarkThatTheirRequestCannotHave_ComeBack()
    {
        Rules.Replace([LimitBy.FixedWindow("login", 1, "1d", "user") with { OnError = OnError.Local }]);
        for (var tick = TimeSpan.TicksPerMicrosecond; tick < TimeSpan.TicksPerMillisecond; tick++)
        {
            var granted = await Engine.AcquireAsync(Ann);

            var refunded = await Engine.ReturnAsync(Ann, granted.At.AddTicks(tick));

            Assert.True(granted.IsAllowed && refunded is { IsReturned: true, IsLocal: false }, $"tick {tick}");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SpacedCall_GrantedReallyAtAnyTick_IsRefundedAndStarted(bool isOtherLocal)
    {
        var spaced = Login with { Id = "spaced", Limit = new SpacingSpec(TimeSpan.FromMilliseconds(100).Ticks, Reservations: 3) };
        Rules.Replace([Login, spaced]);
        Link.IsCut = isOtherLocal;
        for (var tick = 0; tick < 700; tick++)
        {
            var call = new ThrottleRequest([("user", $"{tick}")]);
            var first = await Engine.AcquireAsync(call);
            Time.Advance(TimeSpan.FromMilliseconds(2));
            await Engine.ReturnAsync(call, first.At);
            var second = await Engine.AcquireAsync(call);
            Time.Advance(TimeSpan.FromTicks((2 * TimeSpan.TicksPerMillisecond) + 1));

            Assert.True(second.IsAllowed, $"tick {tick}");
            Assert.Equal(PermitOutcome.Started, (await Engine.StartAsync(second)).Outcome);
            Assert.True(await Engine.ReportStartedAsync(call, second.At, TimeSpan.Zero), $"tick {tick}");
        }
    }

    [Fact]
    public async Task LocalPermits_RefundedElsewhereWithoutTheirInstant_StayWithinBothLimits()
    {
        var other = StartOtherProcess();
        var kept = 0;

        for (var call = 0; call < 60; call++)
        {
            Link.IsCut = call % 2 == 0;
            var isAllowed = (await Engine.AcquireAsync(Ann)).IsAllowed;
            var isRefunded = isAllowed && Link.IsCut && (await other.ReturnAsync(Ann)).IsReturned;
            kept += isAllowed && !isRefunded ? 1 : 0;
        }

        Assert.Equal(6, kept);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Request_RepeatedAcrossAnOutage_IsRefundedToTheRealBucket(bool isLocalFirst, bool isDated)
    {
        var request = Ann with { Id = new("one") { IsOfRefund = true } };
        var answers = new List<Decision>();
        foreach (var isCut in (bool[])[isLocalFirst, !isLocalFirst])
        {
            Link.IsCut = isCut;
            answers.Add(await Engine.AcquireAsync(request));
            Time.Advance(TimeSpan.FromSeconds(5));
        }

        Link.IsCut = false;
        await Engine.ReturnAsync(request, isDated ? answers.Single(answer => !answer.IsLocal).At : null);

        Assert.Equal(3, (await Real.PeekAsync(Ann with { Cost = 0 })).Remaining);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LocalPermits_WhoseIdTheRealBucketHasWithdrawn_AreRefundedLocally(bool isOfRefund)
    {
        var request = Ann with { Cost = 3, Id = new("one") { IsOfRefund = isOfRefund } };
        Link.IsCut = true;
        Link.DeliversCalls = true;
        await Engine.AcquireAsync(request);
        Link.IsCut = false;

        var refunded = await Engine.ReturnAsync(request);

        Assert.True(refunded is { IsReturned: true, IsLocal: true, Remaining: 3 });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task RealPermits_WhoseIdTheLocalBucketHasWithdrawn_FailToBeRefundedInAnOutage(bool isDated)
    {
        Rules.Replace([Login, Login with { Id = "other", OnError = OnError.Deny }]);
        var request = Ann with { Cost = 3, Id = new("one") };
        var blocking = await Engine.AcquireAsync(Ann with { Rule = "other" });
        Link.IsCut = true;
        Assert.False((await Engine.AcquireAsync(request)).IsAllowed);
        Link.IsCut = false;
        await Engine.ReturnAsync(blocking);
        Time.Advance(TimeSpan.FromSeconds(2));
        var granted = await Engine.AcquireAsync(request);
        Link.IsCut = true;

        var refunded = await Engine.ReturnAsync(request with { Rule = "login" }, isDated ? granted.At : null);

        Assert.True(granted is { IsAllowed: true, IsLocal: false });
        Assert.NotNull(refunded.Error);
    }

    [Fact]
    public async Task LocalPermits_RefundedByIdThroughAProcessThatIsCutOffToo_CauseNoError()
    {
        Link.IsCut = true;
        var request = Ann with { Id = new("one") };
        var granted = await Engine.AcquireAsync(request);

        var refunded = await StartProcess(Link).ReturnAsync(request, granted.At);

        Assert.True(refunded is { IsReturned: false, IsLocal: true, Error: null });
    }

    [Fact]
    public async Task Request_UnlimitedUnderARuleThatIsCutOff_IsRefundedWithoutAnError()
    {
        Rules.Replace([Login with { Id = "all" }, Login with { Plans = new("plan", [new("partner", new UnlimitedSpec())]) }]);
        Time.Advance(TimeSpan.FromSeconds(1));
        var partner = new ThrottleRequest([("user", "ann"), ("plan", "partner")]);
        Link.IsCut = true;
        var granted = await Engine.AcquireAsync(partner);

        var refunded = await Engine.ReturnAsync(partner, granted.At);

        Assert.True(refunded.IsReturned);
        Assert.All(refunded.Rules, rule => Assert.Null(rule.Error));
    }

    [Fact]
    public async Task LocalPermits_RefundedInTheOutage_NeedNoRealBucket()
    {
        Link.IsCut = true;
        await Engine.AcquireAsync(Ann);
        var granted = await Engine.AcquireAsync(Ann);

        var refunded = await Engine.ReturnAsync(Ann, granted.At);

        Assert.True(refunded is { IsReturned: true, IsLocal: true, Error: null, Remaining: 2 });
    }

    [Fact]
    public async Task RealPermits_ReturnedAfterAnOutage_GoToTheRealBucket()
    {
        var granted = await Engine.AcquireAsync(Ann with { Cost = 3, Id = new("one") });
        Time.Advance(TimeSpan.FromSeconds(2));
        Link.IsCut = true;
        await Engine.AcquireAsync(Ann with { Cost = 3 });
        Link.IsCut = false;

        Assert.True(await Engine.ReturnAsync(granted));

        Assert.True((await Real.PeekAsync(Ann with { Cost = 3 })).IsAllowed);
        Link.IsCut = true;
        Assert.False((await Engine.PeekAsync(Ann)).IsAllowed);
    }

    /// <summary>Grants a whole limit while some rules are cut off. Their real buckets are empty, so a wrong refund would show.</summary>
    private async Task<(ThrottleRequest Request, DateTimeOffset At, bool[] AreCut)> GrantMixedAsync(int rules, int cut)
    {
        var areCut = Enumerable.Range(0, rules).Select(rule => (cut & (1 << rule)) != 0).ToArray();
        Rule[] all = [.. areCut.Select((isCut, rule) => Login with { Id = $"r{cut}-{rule}-{(isCut ? "login" : "whole")}" })];
        Rules.Replace(all);
        var request = Ann with { Cost = 3 };
        foreach (var rule in all.Where((_, index) => areCut[index]))
        {
            await Real.AcquireAsync(request with { Rule = rule.Id });
        }

        Link.IsCut = true;
        var granted = await Engine.AcquireAsync(request);
        Link.IsCut = false;
        Time.Advance(TimeSpan.FromTicks(12_345_678));
        Assert.True(granted.IsAllowed);
        return (request, granted.At, areCut);
    }

    private async Task<IEnumerable<long>> RealLevelsAsync(ThrottleRequest request) =>
        (await Real.PeekAsync(request with { Cost = 0 })).Rules.Select(rule => rule.Limiter.Remaining);
}
