using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>All spellings share a bucket, but a bucket or an override under another spelling stays in force.</content>
public abstract partial class EngineContract
{
    /// <summary>An attribute, a spelling of it, another spelling, and their normal key.</summary>
    public static TheoryData<string, string, string, string> Spellings => new()
    {
        { "authorization", "bearer T", "BEARER  T", "Bearer T" },
        { "path", "/a/", "/a;1", "/a" },
        { "path", "/a;v=1", "/a/;2", "/a" },
    };

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Spelling_WithoutABucketOfItsOwn_SharesTheNormalOne(string name, string written, string other, string normal)
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 3, "1d", name));

        var first = await engine.Throttle.AcquireAsync(Spelled(name, written));
        var batch = await engine.Throttle.ReserveEachAsync([Spelled(name, other), Spelled(name, normal), Spelled(name, written)]);

        Assert.Equal([(normal, true), (normal, true), (normal, true), (normal, false)], batch.Prepend(first).Select(KeyAndOutcome));
        Assert.Equal(3, await LeftAtAsync(engine, "api", written));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Spelling_WithAUsedQuota_KeepsItUntilItIsFull(string name, string written, string other, string normal)
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 3, "2m", name));
        await engine.Throttle.AcquireAsync(new ThrottleRequest(default, 2) { Rule = "api", Key = written });

        Assert.Equal(1, (await engine.Throttle.PeekAsync(Spelled(name, written) with { Cost = 0 })).Remaining);
        Assert.Equal((written, true), KeyAndOutcome(await engine.Throttle.AcquireAsync(Spelled(name, written))));
        Assert.Equal((written, false), KeyAndOutcome((await engine.Throttle.ReserveEachAsync([Spelled(name, written)]))[0]));
        Assert.Equal((normal, true), KeyAndOutcome(await engine.Throttle.AcquireAsync(Spelled(name, other))));

        await engine.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Equal((normal, true), KeyAndOutcome(await engine.Throttle.AcquireAsync(Spelled(name, written))));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Spelling_WithABalance_PaysRepeatsAndRefundsThere(string name, string written, string other, string normal)
    {
        await using var engine = await StartAsync(LimitBy.Credits("wallet", 100, 0, name));
        await CreditAsync(engine, "wallet", written, 49, "order-1");
        await CreditAsync(engine, "wallet", normal, 7, "order-2");
        var request = Spelled(name, written) with { Cost = 10, Id = new("job") };

        await engine.Throttle.AcquireAsync(request);
        await engine.Throttle.AcquireAsync(request);
        await engine.Throttle.AcquireAsync(Spelled(name, other));
        Assert.Equal((39, 6), (await LeftAtAsync(engine, "wallet", written), await LeftAtAsync(engine, "wallet", normal)));

        await engine.Throttle.ReturnAsync(request);
        Assert.Equal((49, 6), (await LeftAtAsync(engine, "wallet", written), await LeftAtAsync(engine, "wallet", normal)));
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Spelling_WithABalanceBehindAnOverflow_ReachesIt(string name, string written, string other, string normal)
    {
        await using var engine = await StartAsync(
            LimitBy.SlidingLog("api", 1, "10s", name) with { Overflow = "wallet" }, LimitBy.Credits("wallet", 100, 0, name));
        await CreditAsync(engine, "wallet", written, 5, "order-1");

        await engine.Throttle.AcquireAsync(Spelled(name, written));
        var paid = await engine.Throttle.AcquireAsync(Spelled(name, written));

        Assert.Equal(("wallet", 4), (paid.PaidBy, await LeftAtAsync(engine, "wallet", written)));
        Assert.Equal((normal, true), KeyAndOutcome(await engine.Throttle.AcquireAsync(Spelled(name, other))));
        Assert.False((await engine.Throttle.AcquireAsync(Spelled(name, normal))).IsAllowed);
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Spelling_WithAnOverride_KeepsItAndCanLoseIt(string name, string written, string other, string normal)
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 1, "1/s", name));
        await OverrideAsync(engine, "*", Hourly(3));
        await OverrideAsync(engine, written, Hourly(7));

        var own = await engine.Throttle.AcquireAsync(Spelled(name, written));
        var shared = await engine.Throttle.AcquireAsync(Spelled(name, other));
        await EndOverrideAsync(engine, written);
        await EndOverrideAsync(engine, "*");

        Assert.Equal((written, 7, normal, 3), (own.Key, own.Limit, shared.Key, shared.Limit));
        Assert.Equal(normal, (await engine.Throttle.AcquireAsync(Spelled(name, written))).Key);
    }

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Block_OfTheNormalKey_StopsEverySpelling(string name, string written, string other, string normal)
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 3, "1d", name));
        await engine.Throttle.AcquireAsync(new ThrottleRequest(default) { Rule = "api", Key = written });

        await OverrideAsync(engine, normal, new BlockSpec());

        Assert.False((await engine.Throttle.AcquireAsync(Spelled(name, written))).IsAllowed);
        Assert.False((await engine.Throttle.AcquireAsync(Spelled(name, other))).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Spelling_WhoseOwnBucketIsSpent_ReachesTheSharedBalance(bool hasQuota)
    {
        var wallet = LimitBy.Credits("wallet", 100, 0, "authorization");
        var quota = LimitBy.SlidingLog("api", 1, "1d", "authorization") with { Overflow = "wallet" };
        await using var engine = await StartAsync(hasQuota ? [quota, wallet] : [wallet]);
        var request = Spelled("authorization", "bearer T") with { Cost = 2 };
        await CreditAsync(engine, "wallet", "bearer T", 3, "order-1");
        var last = request with { Id = new("job") };
        await engine.Throttle.AcquireAsync(last);
        Assert.Equal(("bearer T", false), KeyAndOutcome(await engine.Throttle.AcquireAsync(request)));

        await CreditAsync(engine, "wallet", "Bearer T", 10, "order-2");

        Assert.Equal(("bearer T", true), KeyAndOutcome(await engine.Throttle.AcquireAsync(last)));
        Assert.Equal(("Bearer T", true), KeyAndOutcome(await engine.Throttle.AcquireAsync(request)));
        Assert.Equal((1, 8), (await LeftAtAsync(engine, "wallet", "bearer T"), await LeftAtAsync(engine, "wallet", "Bearer T")));
    }

    [Fact]
    public async Task Spelling_ThatGetsABalanceAfterItHasPaid_RepeatsAndRefundsAtThePayer()
    {
        await using var engine = await StartAsync(LimitBy.Credits("wallet", 100, 0, "authorization"));
        var request = Spelled("authorization", "bearer T") with { Cost = 4, Id = new("job") };
        await CreditAsync(engine, "wallet", "Bearer T", 10, "order-1");
        await engine.Throttle.AcquireAsync(request);
        await CreditAsync(engine, "wallet", "bearer T", 10, "order-2");

        await engine.Throttle.AcquireAsync(request);
        Assert.Equal((10, 6), (await LeftAtAsync(engine, "wallet", "bearer T"), await LeftAtAsync(engine, "wallet", "Bearer T")));

        await engine.Throttle.ReturnAsync(request);
        await engine.Throttle.ReturnAsync(request);
        Assert.Equal((10, 10), (await LeftAtAsync(engine, "wallet", "bearer T"), await LeftAtAsync(engine, "wallet", "Bearer T")));
    }

    [Fact]
    public async Task Spelling_OfTwoValuesUnderAnOverrideOfOne_KeepsItInOneBucket()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 1, "1/h", "authorization", "path"));
        await OverrideAsync(engine, "bearer T|*", Hourly(7));

        foreach (var (i, path) in new[] { "/a/", "/a;1", "/a" }.Index())
        {
            Attributes attributes = [("authorization", "bearer T"), ("path", path)];
            var decision = await engine.Throttle.AcquireAsync(attributes.WithSpellings(OtherSpellings.All));
            Assert.Equal(("bearer T|/a", 6 - i), (decision.Key, decision.Remaining));
        }
    }

    [Theory]
    [InlineData("bearer *", "bearer T")]
    [InlineData("bearer*", "bearer T")]
    [InlineData("b*", "bearer T")]
    [InlineData("bearer *", "bearer T|/a")]
    public async Task Blanks_UnderAnOverrideOfTheScheme_KeepItInOneBucket(string pattern, string key)
    {
        string[] parts = key == "bearer T" ? ["authorization"] : ["authorization", "path"];
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 1, "1/h", parts));
        await OverrideAsync(engine, pattern, Hourly(7));

        foreach (var (i, value) in new[] { "bearer T", "bearer  T", "bearer   T", "bearer \tT" }.Index())
        {
            var decision = await engine.Throttle.AcquireAsync([("authorization", value), ("path", "/a")]);
            Assert.Equal((key, 6 - i), (decision.Key, decision.Remaining));
        }
    }

    [Theory]
    [InlineData("bearer T", 18)]
    [InlineData("bearer U", 19)]
    public async Task Spelling_OfACallerWithAPlan_KeepsThePlan(string value, long remaining)
    {
        var rule = LimitBy.TokenBucket("api", 5, "5/h", "authorization") with { Plans = new("plan", [new("pro", Hourly(20))]) };
        await using var engine = await StartAsync(rule);
        await engine.Throttle.AcquireAsync(new ThrottleRequest([("plan", "pro")]) { Rule = "api", Key = "bearer T" });

        var decision = await engine.Throttle.AcquireAsync([("authorization", value), ("plan", "pro")]);

        Assert.Equal((20, remaining), (decision.Limit, decision.Remaining));
    }

    [Theory]
    [InlineData("authorization", "bearer *", "bearer T", true)]
    [InlineData("authorization", "bearer *", "bearer   T", true)]
    [InlineData("authorization", "bearer *", "BEARER T", false)]
    [InlineData("authorization", "Bearer T", "bearer T", true)]
    [InlineData("path", "*/", "/a/", true)]
    [InlineData("path", "*.css", "/a.css", true)]
    [InlineData("path", "*.css", "/login;.css", false)]
    [InlineData("path", "/files/*", "/files/a;1/", true)]
    [InlineData("path", "/health", "/health/", false)]
    [InlineData("path", "/health", "/health;x", false)]
    public async Task Exemption_ByAnOverride_IsNeitherLostNorWidened(string name, string exempt, string value, bool isExempt)
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 1, "1d", name));
        await OverrideAsync(engine, exempt, new UnlimitedSpec());

        Assert.True((await engine.Throttle.AcquireAsync(Spelled(name, value))).IsAllowed);
        Assert.Equal(isExempt, (await engine.Throttle.AcquireAsync(Spelled(name, value))).IsAllowed);
    }

    [Fact]
    public async Task Override_ThatOnlyAParameterMatches_GivesNoBucketButStillBlocks()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("api", 1, "1/h", "path"));
        await OverrideAsync(engine, "*.css", Hourly(7));
        await OverrideAsync(engine, "*.php", new BlockSpec());

        Assert.Equal(("/login", true), KeyAndOutcome(await engine.Throttle.AcquireAsync(Spelled("path", "/login;1.css"))));
        Assert.Equal(("/login", false), KeyAndOutcome(await engine.Throttle.AcquireAsync(Spelled("path", "/login;2.css"))));
        Assert.False((await engine.Throttle.AcquireAsync(Spelled("path", "/other;.php"))).IsAllowed);
    }

    [Fact]
    public async Task Alias_WhoseWrittenKeyIsInUse_CountsRepeatsAndRefundsInBothBuckets()
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 3, "1d", "path"));
        await engine.Throttle.AcquireAsync([("path", "/orders/007")]);
        var request = WithAlias("/orders/007") with { Id = new("job") };

        var first = await engine.Throttle.AcquireAsync(request);
        await engine.Throttle.AcquireAsync(request);
        Assert.Equal(("/orders/007", 1), (first.Key, first.Remaining));
        Assert.Equal((1, 2), await LeftAtBothAsync(engine, "api"));

        await engine.Throttle.ReturnAsync(request);
        await engine.Throttle.ReturnAsync(request);
        Assert.Equal((2, 3), await LeftAtBothAsync(engine, "api"));
    }

    [Fact]
    public async Task Alias_WhoseSharedBucketIsSpent_IsRefusedAndPaysNothing()
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 3, "1d", "path"));
        await engine.Throttle.AcquireAsync([("path", "/orders/007")]);
        await engine.Throttle.AcquireAsync(WithAlias("/orders/07") with { Cost = 3 });

        Assert.False((await engine.Throttle.PeekAsync(WithAlias("/orders/007"))).IsAllowed);
        Assert.False((await engine.Throttle.AcquireAsync(WithAlias("/orders/007"))).IsAllowed);
        Assert.False((await engine.Throttle.ReserveEachAsync([WithAlias("/orders/007")]))[0].IsAllowed);
        Assert.Equal((2, 0), await LeftAtBothAsync(engine, "api"));
    }

    [Theory]
    [InlineData(0, 5, 2, 10)]
    [InlineData(2, 5, 3, 10)]
    [InlineData(2, 0, 0, 8)]
    public async Task Alias_UnderAWallet_SpendsOneBalance(int quota, long credited, long ownLeft, long sharedLeft)
    {
        var wallet = LimitBy.Credits("wallet", 100, 0, "path");
        Rule[] rules = quota == 0 ? [wallet] : [LimitBy.SlidingLog("api", quota, "1d", "path") with { Overflow = "wallet" }, wallet];
        await using var engine = await StartAsync(rules);
        await engine.Throttle.AcquireAsync([("path", "/orders/007")]);
        await CreditAsync(engine, "wallet", "/orders/7", 10, "order-1");
        if (credited > 0)
        {
            await CreditAsync(engine, "wallet", "/orders/007", credited, "order-2");
        }

        for (var i = 0; i < (credited > 0 ? 3 : 4); i++)
        {
            Assert.True((await engine.Throttle.AcquireAsync(WithAlias("/orders/007"))).IsAllowed);
        }

        Assert.Equal((ownLeft, sharedLeft), await LeftAtBothAsync(engine, "wallet"));
    }

    [Theory]
    [InlineData(0, 3, false)]
    [InlineData(0, 3, true)]
    [InlineData(2, 0, true)]
    [InlineData(2, 3, false)]
    [InlineData(2, 3, true)]
    public async Task Alias_UnderAWalletThatTheClientHasBegun_GetsNoFurtherPermits(int quota, long initial, bool hasIds)
    {
        var wallet = LimitBy.Credits("wallet", 100, initial, "path");
        Rule[] rules = quota == 0 ? [wallet] : [LimitBy.SlidingLog("api", quota, "1d", "path") with { Overflow = "wallet" }, wallet];
        await using var engine = await StartAsync(rules);
        var allowed = 0;

        foreach (var path in (string[])["/orders/07", "/orders/007", "/orders/0007"])
        {
            await engine.Throttle.AcquireAsync([("path", path)]);
            for (var i = 0; i < 6; i++)
            {
                var decision = await engine.Throttle.AcquireAsync(WithAlias(path) with { Id = hasIds ? new($"{path}-{i}") : null });
                allowed += decision.IsAllowed ? 1 : 0;
            }
        }

        Assert.Equal(quota + initial, allowed);
    }

    [Fact]
    public async Task Alias_WithBoughtCreditsBelowTheInitialOnes_SpendsThem()
    {
        await using var engine = await StartAsync(LimitBy.Credits("wallet", 100, 10, "path"));
        await engine.Throttle.AcquireAsync(new ThrottleRequest([("path", "/orders/007")], 10));
        await CreditAsync(engine, "wallet", "/orders/007", 4, "order-1");

        await engine.Throttle.AcquireAsync(WithAlias("/orders/007"));

        Assert.Equal((3, 10), await LeftAtBothAsync(engine, "wallet"));
    }

    [Fact]
    public async Task Alias_WithOnlyAFixedBase_StaysOnItsWrittenKey()
    {
        await using var engine = await StartAsync(LimitBy.SlidingLog("api", 3, "1d", "path"));
        await engine.Throttle.AcquireAsync([("path", "/a")]);
        var attributes = new Attributes("path", "/a").WithSpellings(OtherSpellings.FixedBase, [("path", "/shop/a"), ("path", "/a")]);

        await engine.Throttle.AcquireAsync(attributes);

        Assert.Equal((1, 3), (await LeftAtAsync(engine, "api", "/a"), await LeftAtAsync(engine, "api", "/shop/a")));
    }

    private static ThrottleRequest WithAlias(string path) =>
        new(new Attributes("path", path).WithSpellings(OtherSpellings.None, [("path", "/orders/7")]));

    private static async Task<(long Own, long Shared)> LeftAtBothAsync(EngineHarness engine, string rule) =>
        (await LeftAtAsync(engine, rule, "/orders/007"), await LeftAtAsync(engine, rule, "/orders/7"));

    private static ThrottleRequest Spelled(string name, string value) => new(new Attributes(name, value).WithSpellings(OtherSpellings.All));

    private static (string Key, bool IsAllowed) KeyAndOutcome(Decision decision) => (decision.Key, decision.IsAllowed);

    private static async Task<long> LeftAtAsync(EngineHarness engine, string rule, string key) =>
        (await engine.Throttle.InspectAsync(rule, key))!.Value.Limiter.Remaining;
}
