using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Callers that wait under several rules.</content>
public abstract partial class EngineContract
{
    // Each user goes once a minute, so that a shared rule must count later calls far ahead.
    private static readonly Rule OnceAMinute = LimitBy.SlidingLog("own", 1, "1m", "user");

    [Fact]
    public async Task JointWait_UnderAShortAndALongWindow_KeepsBoth()
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("short", 2, "1s"), LimitBy.SlidingLog("long", 4, "10s"));

        var delays = await ReserveInTurnAsync(engine, [.. Enumerable.Repeat("1", 10)]);

        Assert.Equal([0, 0, 1, 1, 10, 10, 11, 11, 20, 20], delays);
    }

    [Fact]
    public async Task JointWait_UnderASharedRule_LetsNobodyTakeItsPermits()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("shared", 1, "1/40s"), OnceAMinute);

        var delays = await ReserveInTurnAsync(engine, "1", "1", "2", "3");
        await engine.AdvanceAsync(TimeSpan.FromSeconds(45));
        var tooClose = await engine.Throttle.AcquireAsync([("user", "4")]);

        // No call fits between those at 0 s and 60 s, although the bucket is full from 40 s on.
        Assert.Equal([0, 60, 100, 140], delays);
        Assert.Equal((false, TimeSpan.FromSeconds(135)), (tooClose.IsAllowed, tooClose.RetryAfter));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task JointWait_Returned_FreesItsInstantUnderEveryRule(bool isByRequest)
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("shared", 1, "1/40s"), OnceAMinute);

        // In the instant of an edit, a refund cannot tell which rule has granted.
        await engine.AdvanceAsync(TimeSpan.FromSeconds(1));
        await engine.Throttle.ReserveAsync(Patient("1"));
        var booked = await engine.Throttle.ReserveAsync(Patient("1"));

        var isReturned = isByRequest
            ? (await engine.Throttle.ReturnAsync(Patient("1"), booked.At)).IsReturned
            : await engine.Throttle.ReturnAsync(booked);

        Assert.True(isReturned);
        Assert.Equal([40, 80], await ReserveInTurnAsync(engine, "2", "1"));
    }

    [Fact]
    public async Task JointWait_Repeated_GetsTheSameInstant()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("shared", 1, "1/s"), OnceAMinute);
        await engine.Throttle.ReserveAsync(Patient("1"));
        var request = Patient("1") with { Id = new("second") };
        await engine.Throttle.ReserveAsync(request);

        var repeat = await engine.Throttle.ReserveAsync(request);

        Assert.Equal((true, TimeSpan.FromSeconds(60)), (repeat.IsRepeated, repeat.Delay));
        Assert.Equal([120], await ReserveInTurnAsync(engine, "1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task JointWait_OfHoldsThatCostLessThanTheirEstimate_UsesTheRate(bool hasSecondRule)
    {
        Rule[] calls = hasSecondRule ? [LimitBy.SlidingLog("calls", 1000, "1s")] : [];
        await using var engine = await StartAsync([LimitBy.TokenBucket("tokens", 20, "1/s"), .. calls]);
        var waiting = new PriorityQueue<string, TimeSpan>();
        var elapsed = TimeSpan.Zero;
        var asked = 0;
        while (asked < 12)
        {
            await HoldAsync();
        }

        var used = 0;
        while (waiting.TryDequeue(out var hold, out var at) && at <= TimeSpan.FromSeconds(100))
        {
            await engine.AdvanceAsync(at - elapsed);
            elapsed = at;
            await engine.Throttle.SettleAsync(hold, 1);
            used++;
            await HoldAsync();
        }

        Assert.InRange(used, 100, 120);

        async Task HoldAsync()
        {
            var decision = await engine.Throttle.ReserveAsync(Patient("1") with { Cost = 5, Id = new($"call-{asked++}") });
            waiting.Enqueue(decision.Hold!, elapsed + decision.Delay);
        }
    }

    [Fact]
    public async Task JointWait_SettledBeforeItsInstant_CostsAQuotaOnlyTheRealPrice()
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("quota", 100, "1d"), LimitBy.TokenBucket("rate", 10, "10/m"));
        await engine.Throttle.ReserveAsync(Patient("1") with { Cost = 10 });
        var held = await engine.Throttle.ReserveAsync(Patient("1") with { Cost = 10, Id = new("held") });

        await engine.Throttle.SettleAsync(held.Hold!, cost: 3);
        var before = await engine.Throttle.InspectAsync("quota", "");
        await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
        var after = await engine.Throttle.InspectAsync("quota", "");

        Assert.Equal((87, 87), (before!.Value.Limiter.Remaining, after!.Value.Limiter.Remaining));
    }

    [Theory]
    [InlineData(false, 2, 8)]
    [InlineData(false, 3, 5)]
    [InlineData(true, 2, 8)]
    [InlineData(true, 3, 5)]
    public async Task JointWait_OfAHold_BeginsItsLifeAtItsInstant(bool isByOverflow, int settledAfterSeconds, long left)
    {
        var credits = LimitBy.Credits("paid", 9, 9) with { OnlyByName = isByOverflow };
        var quota = LimitBy.SlidingLog("quota", 4, "1d") with { Overflow = isByOverflow ? "paid" : null, OnlyByName = !isByOverflow };
        await using var engine = await StartAsync(LimitBy.SlidingLog("rate", 4, "1m"), quota, credits);
        await engine.Throttle.AcquireAsync(new([], Cost: 4) { Rule = "rate" });
        await engine.Throttle.AcquireAsync(new([], Cost: 4) { Rule = "quota" });
        var id = new RequestId("brief") { Lifetime = TimeSpan.FromSeconds(3) };

        var held = await engine.Throttle.ReserveAsync(Patient("1") with { Cost = 4, Id = id });
        await engine.AdvanceAsync(held.Delay + TimeSpan.FromSeconds(settledAfterSeconds));
        await engine.Throttle.SettleAsync(held.Hold!, cost: 1);

        Assert.Equal(left, (await engine.Throttle.InspectAsync("paid", ""))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task JointWait_RepeatedLongAfterItWasAsked_PaysOnce()
    {
        var quota = LimitBy.SlidingLog("quota", 1, "1d") with { Overflow = "paid" };
        var credits = LimitBy.Credits("paid", 9, 9) with { OnlyByName = true };
        await using var engine = await StartAsync(LimitBy.SlidingLog("rate", 1, "9m"), quota, credits);
        await engine.Throttle.AcquireAsync([]);
        var request = Patient("1") with { Id = new("repeated") };
        await engine.Throttle.ReserveAsync(request);

        await engine.AdvanceAsync(TimeSpan.FromMinutes(8));
        var repeat = await engine.Throttle.ReserveAsync(request);

        Assert.Equal((true, TimeSpan.FromMinutes(1)), (repeat.IsRepeated, repeat.Delay));
        Assert.Equal(8, (await engine.Throttle.InspectAsync("paid", ""))!.Value.Limiter.Remaining);
    }

    [Fact]
    public async Task JointWait_BeyondTheEndOfAWindow_CountsInTheNextOne()
    {
        await using var engine = await StartAsync(LimitBy.FixedWindow("shared", 2, "1m"), OnceAMinute);
        var toEnd = TimeSpan.FromTicks(TimeSpan.TicksPerMinute - (engine.Now.UtcTicks % TimeSpan.TicksPerMinute));
        await engine.AdvanceAsync(toEnd);

        var delays = await ReserveInTurnAsync(engine, "1", "1", "2", "3", "4");

        Assert.Equal([0, 60, 0, 60, 120], delays);
    }

    [Fact]
    public async Task JointWait_ForAnOverflowChain_KeepsTheOtherRule()
    {
        var quota = LimitBy.SlidingLog("quota", 2, "1m", "user") with { Overflow = "extra" };
        var extra = LimitBy.Credits("extra", 1, 1, "user") with { OnlyByName = true };
        await using var engine = await StartAsync(LimitBy.SlidingLog("rate", 1, "10s"), quota, extra);

        var delays = await ReserveInTurnAsync(engine, "1", "1", "1", "1", "1");

        Assert.Equal([0, 10, 20, 60, 70], delays);
        Assert.Equal(0, (await engine.Throttle.InspectAsync("extra", "1"))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task JointWait_BeyondThePlacesOfALine_IsRefused(bool isQueue)
    {
        var line = isQueue ? LimitBy.Queue("line", 3, "1/s") : LimitBy.Spacing("line", "1s", reservations: 2);
        await using var engine = await StartAsync(line, LimitBy.TokenBucket("rate", 100, "100/s"));

        Assert.Equal([0, 1, 2, -1], await ReserveInTurnAsync(engine, "1", "2", "3", "4"));
    }

    [Fact]
    public async Task JointWait_UnderAnEditedQuota_StaysCounted()
    {
        var quota = LimitBy.SlidingLog("quota", 5, "1d");
        await using var engine = await StartAsync(quota, OnceAMinute);
        await ReserveInTurnAsync(engine, "1", "1", "1");

        await engine.Rules.ReplaceAsync([quota with { Limit = new SlidingLogSpec(10, TimeSpan.TicksPerDay) }, OnceAMinute]);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(5));

        Assert.Equal(7, (await engine.Throttle.InspectAsync("quota", ""))!.Value.Limiter.Remaining);
    }

    [Theory]
    [InlineData(6)]
    [InlineData(12)]
    public async Task JointWait_ForASecondLease_GoesWithAWholeFirstOne(int seconds)
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("own", 1, "10s", "user"), LimitBy.Concurrency("all", 1, "1m"));
        var ahead = await engine.Throttle.AcquireAsync(Patient("1"));
        var waiting = engine.Throttle.AcquireAsync(Patient("2")).AsTask();
        await engine.SettleAsync();

        await engine.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        await engine.Throttle.EndLeaseAsync(ahead.Lease!);
        Assert.True((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(9));

        Assert.False((await engine.Throttle.AcquireAsync(new([("user", "2")]) { Rule = "own" })).IsAllowed);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("team")]
    public async Task JointWait_ForTheLeaseOfOneUser_LeavesTheSharedOnesToOthers(string? sharedBy)
    {
        var shared = LimitBy.Concurrency("all", 2, "1m") with { Key = sharedBy is null ? [] : [new(sharedBy)] };
        await using var engine = await StartAsync(shared, LimitBy.Concurrency("own", 1, "1m", "user"));
        var request = Patient("1") with { Attributes = [("team", "a"), ("user", "1")] };
        var ahead = await engine.Throttle.AcquireAsync(request);
        var waiting = engine.Throttle.AcquireAsync(request).AsTask();
        await engine.SettleAsync();

        var other = await engine.Throttle.AcquireAsync([("team", "a"), ("user", "2")]);
        await engine.Throttle.EndLeaseAsync(ahead.Lease!);

        Assert.True(other.IsAllowed);
        Assert.True((await waiting.WaitAsync(Patience.OfTest)).IsAllowed);
    }

    private static ThrottleRequest Patient(string user) => new([("user", user)], 1, TimeSpan.FromMinutes(10));

    /// <returns>The delay of each call in seconds; -1 for a refusal.</returns>
    private static async Task<List<double>> ReserveInTurnAsync(EngineHarness engine, params string[] users)
    {
        var delays = new List<double>();
        foreach (var user in users)
        {
            var decision = await engine.Throttle.ReserveAsync(Patient(user));
            delays.Add(decision.IsAllowed ? decision.Delay.TotalSeconds : -1);
        }

        return delays;
    }
}
