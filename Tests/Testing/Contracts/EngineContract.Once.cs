using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Requests with an id: charged once, and settled when their real cost is known.</content>
public abstract partial class EngineContract
{
    /// <summary>One rule for each algorithm whose permits a hold can take: 100 permits for each user, in a minute where there is one.</summary>
    public static TheoryData<string> HeldLimits => new(HeldRules.Keys);

    private static readonly Dictionary<string, Rule> HeldRules = new[]
    {
        LimitBy.TokenBucket("token-bucket", 100, "100/h", "user"),
        LimitBy.Gcra("gcra", "100/h", 100, "user"),
        LimitBy.LeakyBucket("leaky-bucket", 100, "100/h", "user"),
        LimitBy.FixedWindow("fixed-window", 100, "1h", "user"),
        LimitBy.SlidingLog("sliding-log", 100, "1h", "user"),
        LimitBy.SlidingWindow("sliding-window", 100, "1h", "user"),
        LimitBy.Credits("credits", 1000, 100, "user"),
    }.ToDictionary(rule => rule.Id);

    [Fact]
    public async Task Id_Repeated_GetsTheSamePermitsAndTakesNothingMore()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("per-user", 10, "1/h", "user"), LimitBy.FixedWindow("all", 100, "1h"));
        var request = Identified("order-1", 4);

        var first = await engine.Throttle.AcquireAsync(request);
        var again = await engine.Throttle.AcquireAsync(request);

        Assert.Equal((true, true, first.Hold), (first.IsAllowed, again.IsAllowed, again.Hold));
        Assert.Equal(first.At, again.At);
        await HoldsAsync(engine, "per-user", 6);
        await HoldsAsync(engine, "all", 96, "");
        Assert.True((await engine.Throttle.AcquireAsync(Identified("order-2", 4))).IsAllowed);
        await HoldsAsync(engine, "per-user", 2);
    }

    [Fact]
    public async Task Id_AfterItsTime_IsANewRequest()
    {
        await using var engine = await StartAsync(LimitBy.FixedWindow("per-user", 10, "1d", "user"));
        var request = Identified("order-1", 4) with { Id = new("order-1") { Lifetime = TimeSpan.FromSeconds(30) } };
        await engine.Throttle.AcquireAsync(request);

        await engine.AdvanceAsync(TimeSpan.FromSeconds(30) - TimeSpan.FromTicks(1));
        await engine.Throttle.AcquireAsync(request);
        await HoldsAsync(engine, "per-user", 6);

        await engine.AdvanceAsync(TimeSpan.FromTicks(1));
        await engine.Throttle.AcquireAsync(request);
        await HoldsAsync(engine, "per-user", 2);
    }

    [Theory]
    [InlineData(5, "x")]
    [InlineData(4, "y")]
    public async Task Id_OfAnotherRequest_IsAnError(long cost, string path)
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("per-user", 10, "1/h", "user"));
        await engine.Throttle.AcquireAsync(Identified("order-1", 4));

        var error = await Assert.ThrowsAsync<ArgumentException>(async () => await engine.Throttle.AcquireAsync(Identified("order-1", cost, path)));

        ApprovedMessages.Expect("an id of another request", error.Message);
        await HoldsAsync(engine, "per-user", 6);
    }

    [Fact]
    public async Task Id_OfARefusedRequest_AsksAnew()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("per-user", 10, "1/s", "user"), LimitBy.TokenBucket("all", 5, "1/h"));
        Assert.True((await engine.Throttle.AcquireAsync(Identified("order-1", 5))).IsAllowed);

        Assert.Equal("all", (await engine.Throttle.AcquireAsync(Identified("order-2", 5))).Rule!.Id);
        await HoldsAsync(engine, "per-user", 5);

        await engine.AdvanceAsync(TimeSpan.FromHours(5));
        Assert.True((await engine.Throttle.AcquireAsync(Identified("order-2", 5))).IsAllowed);
        await HoldsAsync(engine, "per-user", 5);
    }

    [Fact]
    public async Task Id_WhosePermitsWereReturned_AsksAnew()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("per-user", 10, "1/h", "user"));
        var request = Identified("order-1", 4);
        Assert.True(await engine.Throttle.ReturnAsync(await engine.Throttle.AcquireAsync(request)));
        await HoldsAsync(engine, "per-user", 10);

        await engine.Throttle.AcquireAsync(request);

        await HoldsAsync(engine, "per-user", 6);
    }

    [Fact]
    public async Task Id_WhosePermitsWereReturned_AlsoEndsUnderARuleThatTookNothing()
    {
        await using var engine = await StartAsync(
            LimitBy.TokenBucket("per-user", 10, "1/h", "user"), LimitBy.TokenBucket("tokens", 10, "1/h", "user") with { Cost = Cost.Of("tokens") });
        ThrottleRequest request = new([("user", "1"), ("tokens", "0")]) { Id = new("order-1") };
        Assert.True(await engine.Throttle.ReturnAsync(await engine.Throttle.AcquireAsync(request)));

        var again = await engine.Throttle.AcquireAsync(request);

        Assert.Equal((true, false), (again.IsAllowed, again.IsRepeated));
        await HoldsAsync(engine, "per-user", 9);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(3, false)]
    public async Task Return_OfASettledRequest_SaysWhetherItsPermitsAreBack(long cost, bool isBack)
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("per-user", 10, "1/h", "user"));
        var held = await engine.Throttle.AcquireAsync(Identified("order-1", 4));
        await engine.Throttle.SettleAsync(held.Hold!, cost);

        Assert.Equal(isBack, await engine.Throttle.ReturnAsync(held));

        await HoldsAsync(engine, "per-user", 10 - cost);
    }

    [Fact]
    public async Task Id_AfterTheBucketWasReset_AsksAnew()
    {
        await using var engine = await StartAsync(LimitBy.FixedWindow("per-user", 10, "1d", "user"));
        var request = Identified("order-1", 4);
        var first = await engine.Throttle.AcquireAsync(request);
        await engine.Throttle.ResetAsync("per-user", "1");
        await engine.Throttle.AcquireAsync([("user", "1")], 5);

        Assert.Null(await SettleAsync(engine, first.Hold!, 0));
        await HoldsAsync(engine, "per-user", 5);
        await engine.Throttle.AcquireAsync(request);
        await HoldsAsync(engine, "per-user", 1);
    }

    [Fact]
    public async Task Id_OfACallThatWaits_WaitsOnceForTheSameInstant()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("per-user", 1, "1/10s", "user"));
        var request = Identified("order-1", 1) with { MaxWait = TimeSpan.FromMinutes(1) };
        await engine.Throttle.AcquireAsync([("user", "1")]);

        var first = await engine.Throttle.ReserveAsync(request);
        await engine.AdvanceAsync(TimeSpan.FromSeconds(4));
        var again = await engine.Throttle.ReserveAsync(request);

        Assert.Equal((TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(6)), (first.Delay, again.Delay));
        Assert.Equal(first.At, again.At);
    }

    [Fact]
    public async Task Id_OfACallThatWaitsForALease_KeepsIt()
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("jobs", 1, "10m", "user"));
        var held = await engine.Throttle.AcquireAsync([("user", "1")]);
        var request = Identified("order-1", 1) with { MaxWait = TimeSpan.FromMinutes(1) };
        var waiting = engine.Throttle.AcquireAsync(request).AsTask();
        await engine.SettleAsync();
        Assert.False(waiting.IsCompleted);

        await engine.Throttle.EndLeaseAsync(held.Lease!);

        var granted = await waiting.WaitAsync(Patience.OfTest);
        Assert.Equal(granted.Lease, (await engine.Throttle.AcquireAsync(request)).Lease);
        Assert.True(await engine.Throttle.EndLeaseAsync(granted.Lease!));
    }

    [Theory]
    [MemberData(nameof(HeldLimits))]
    public async Task Hold_SettledAtLess_ReturnsTheRest(string algorithm)
    {
        await using var engine = await StartAsync(HeldRules[algorithm]);
        var hold = await HoldAsync(engine, "a", 60);

        Assert.Equal(new Settlement(25, 0, false), await SettleAsync(engine, hold, 25));
        await HoldsAsync(engine, algorithm, 75);
        Assert.Equal(new Settlement(25, 0, false), await SettleAsync(engine, hold, 50));
        await HoldsAsync(engine, algorithm, 75);
    }

    [Theory]
    [MemberData(nameof(HeldLimits))]
    public async Task Hold_SettledAtMore_TakesWhatIsThereAndNamesTheRest(string algorithm)
    {
        await using var engine = await StartAsync(HeldRules[algorithm]);
        var (first, second) = (await HoldAsync(engine, "a", 60), await HoldAsync(engine, "b", 20));

        Assert.Equal(new Settlement(70, 0, false), await SettleAsync(engine, first, 70));
        await HoldsAsync(engine, algorithm, 10);
        Assert.Equal(new Settlement(30, 15, false), await SettleAsync(engine, second, 45));
        await HoldsAsync(engine, algorithm, 0);
    }

    [Fact]
    public async Task Hold_SettledAtMoreThanTheBucketHolds_OwesItUpToTheDebt()
    {
        var rule = LimitBy.TokenBucket("per-user", 10, "1/s", "user");
        await using var engine = await StartAsync(rule with { Limit = (TokenBucketSpec)rule.Limit with { Debt = 5 } });
        var hold = await HoldAsync(engine, "a", 10);

        Assert.Equal(new Settlement(15, 2, false), await SettleAsync(engine, hold, 17));

        // One permit comes each second; 5 repay the debt.
        Assert.Equal(TimeSpan.FromSeconds(6), (await engine.Throttle.AcquireAsync([("user", "1")])).RetryAfter);
    }

    [Theory]
    [InlineData("fixed-window", 10)]
    [InlineData("fixed-window", 90)]
    [InlineData("sliding-log", 90)]
    public async Task Hold_SettledAfterItsWindow_SaysThatItIsLateAndChargesOnlyTheExcess(string algorithm, long actual)
    {
        var rule = HeldRules[algorithm] with { Limit = algorithm == "fixed-window" ? LimitBy.FixedWindow("w", 100, "1m").Limit : LimitBy.SlidingLog("w", 100, "1m").Limit };
        await using var engine = await StartAsync(rule);
        var hold = await HoldAsync(engine, "a", 60);
        await engine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await engine.Throttle.AcquireAsync([("user", "1")], 30);

        Assert.Equal(new Settlement(Math.Max(60, actual), 0, true), await SettleAsync(engine, hold, actual));

        await HoldsAsync(engine, algorithm, 70 - Math.Max(0, actual - 60));
    }

    [Theory]
    [InlineData(OnExpiry.Keep, 40)]
    [InlineData(OnExpiry.Return, 100)]
    public async Task Hold_NeverSettled_KeepsOrReturnsItsPermits(OnExpiry onExpiry, long remaining)
    {
        await using var engine = await StartAsync(LimitBy.FixedWindow("per-user", 100, "1d", "user"));
        var hold = await HoldAsync(engine, "a", 60, onExpiry);

        await engine.AdvanceAsync(TimeSpan.FromMinutes(5));

        await HoldsAsync(engine, "per-user", remaining);
        Assert.Equal(onExpiry == OnExpiry.Return ? new Settlement(0, 0, true) : null, await SettleAsync(engine, hold, 0));
        await HoldsAsync(engine, "per-user", remaining);
    }

    [Fact]
    public async Task Hold_UnderSeveralRules_SettlesEachAtItsOwnPrice()
    {
        await using var engine = await StartAsync(
            LimitBy.TokenBucket("requests", 10, "10/h", "user"),
            LimitBy.TokenBucket("tokens", 1000, "1000/h", "user") with { Cost = Cost.Of("tokens") },
            LimitBy.Concurrency("running", 2, "10m", "user"));
        var held = await engine.Throttle.AcquireAsync(new([("user", "1"), ("tokens", "500")]) { Id = new("a") });
        await HoldsAsync(engine, "running", 1);

        var settled = await engine.Throttle.SettleAsync(held.Hold!, attributes: [("tokens", "120")]);

        Assert.Equal([("requests", 1L), ("tokens", 120L), ("running", 0L)], settled.Select(s => (s.Rule.Id, s.Settlement!.Value.Charged)));
        await HoldsAsync(engine, "requests", 9);
        await HoldsAsync(engine, "tokens", 880);
        await HoldsAsync(engine, "running", 2);
    }

    [Fact]
    public async Task Holds_OfManyCallersWithWrongEstimates_NeverChargeMoreThanTheBudget()
    {
        const long Budget = 10_000;
        await using var engine = await StartAsync(LimitBy.FixedWindow("budget", Budget, "30d"));

        var held = await Task.WhenAll(Enumerable.Range(0, 200).Select(caller => Task.Run(async () =>
        {
            var all = new List<(string Hold, long Actual)>();
            var random = new Random(caller);
            for (var call = 0; call < 5; call++)
            {
                var estimate = random.Next(5, 50);
                var answer = await engine.Throttle.AcquireAsync(new([("user", "1")], estimate) { Id = new($"{caller}/{call}") });
                if (answer.Hold is { } hold)
                {
                    all.Add((hold, (long)(estimate * (0.2 + (2.8 * random.NextDouble())))));
                }
            }

            return all;
        })));
        var settled = await Task.WhenAll(held.SelectMany(all => all).Select(hold => Task.Run(async () =>
        {
            var settlement = (await SettleAsync(engine, hold.Hold, hold.Actual))!.Value;
            Assert.Equal(hold.Actual, settlement.Charged + settlement.Uncharged);
            return settlement;
        })));

        var charged = settled.Sum(s => s.Charged);
        Assert.InRange(charged, Budget / 2, Budget);
        await HoldsAsync(engine, "budget", Budget - charged, "");
        Assert.True(settled.Sum(s => s.Uncharged) > 0, "Nobody needed more than there was, so the bound was not tried.");
    }

    private static ThrottleRequest Identified(string id, long cost, string path = "x") =>
        new([("user", "1"), ("path", path)], cost) { Id = new(id) };

    private static async Task<string> HoldAsync(EngineHarness engine, string id, long cost, OnExpiry onExpiry = OnExpiry.Keep)
    {
        var held = await engine.Throttle.AcquireAsync(new([("user", "1")], cost) { Id = new(id) { OnExpiry = onExpiry } });
        Assert.True(held.IsAllowed, $"{held}");
        return held.Hold!;
    }

    private static async Task<Settlement?> SettleAsync(EngineHarness engine, string hold, long cost)
    {
        var settled = Assert.Single(await engine.Throttle.SettleAsync(hold, cost));
        Assert.Null(settled.Error);
        return settled.Settlement;
    }
}
