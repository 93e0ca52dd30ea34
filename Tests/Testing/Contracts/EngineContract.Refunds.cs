using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>The permits of a request with an id come back once, whichever way they take.</content>
public abstract partial class EngineContract
{
    private static readonly Rule Wallet = LimitBy.Credits("wallet", 100_000, 5000, "user");
    private static readonly ThrottleRequest Render = new([("user", "ann")], 500) { Id = new("job-1") { OnExpiry = OnExpiry.Return } };

    [Theory]
    [InlineData("cancel", 5000)]
    [InlineData("settle", 5000)]
    [InlineData("expire", 5000)]
    [InlineData("repeat the refund", 5000)]
    [InlineData("repeat the request", 4500)]
    public async Task Refund_UnderTheIdOfARequest_EndsIt(string then, long left)
    {
        await using var engine = await StartAsync(Wallet);
        var (throttle, refund) = (engine.Throttle, Render with { Id = new("job-1") { IsOfRefund = true } });
        var held = await throttle.AcquireAsync(Render);
        Assert.Equal(5000, (await throttle.ReturnAsync(refund, held.At)).Remaining);

        await (then switch
        {
            "cancel" => throttle.SettleAsync(held.Hold!, 0).AsTask(),
            "settle" => throttle.SettleAsync(held.Hold!, 500).AsTask(),
            "expire" => engine.AdvanceAsync(RequestId.DefaultLifetime),
            "repeat the refund" => throttle.ReturnAsync(refund, held.At).AsTask(),
            _ => throttle.AcquireAsync(Render).AsTask(),
        });

        Assert.Equal(left, await WalletAsync(throttle));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Refund_OfAPartOfARequest_SettlesItAtTheRest(bool hasReceipt)
    {
        await using var engine = await StartAsync(Wallet);
        var held = await engine.Throttle.AcquireAsync(Render);

        for (var time = 0; time < 2; time++)
        {
            await engine.Throttle.ReturnAsync(Render with { Cost = 200, Id = new("job-1") { IsOfRefund = hasReceipt } }, held.At);
        }

        Assert.Equal(300, (await engine.Throttle.SettleAsync(held.Hold!, 0)).Single().Settlement?.Charged);
        Assert.Equal(4700, await WalletAsync(engine.Throttle));
    }

    [Theory]
    [InlineData("a new rule")]
    [InlineData("an override")]
    [InlineData("a lease that is waited for")]
    [InlineData("an invalid batch")]
    public async Task Repeat_ThatIsNotAllowed_LeavesTheFirstHold(string obstacle)
    {
        Rule[] rules = [Wallet, LimitBy.TokenBucket("rate", 1000, "1000/s", "user"), LimitBy.Concurrency("running", 1000, "1m", "user")];
        await using var engine = await StartAsync(rules);
        var throttle = engine.Throttle;
        var held = await throttle.AcquireAsync(Render);

        if (obstacle == "an invalid batch")
        {
            await Assert.ThrowsAnyAsync<ArgumentException>(async () => await throttle.ReserveEachAsync([Render, Render with { Cost = 1 }]));
        }
        else
        {
            await (obstacle == "an override"
                ? engine.Rules.SetOverrideAsync(new("rate", "ann", new BlockSpec(), EditNote.Program)).AsTask()
                : (Task)engine.Rules.ReplaceAsync([.. rules, LimitBy.FixedWindow("small", 1, "1s", "user")]).AsTask());
            await engine.SpreadOverridesAsync();
            var wait = TimeSpan.FromSeconds(obstacle == "a lease that is waited for" ? 1 : 0);
            Assert.False((await throttle.AcquireAsync(Render with { MaxWait = wait })).IsAllowed);
        }

        Assert.Equal(500, (await throttle.InspectAsync("running", "ann"))!.Value.Limiter.Remaining);
        Assert.Equal(500, (await throttle.SettleAsync(held.Hold!, 500))[0].Settlement?.Charged);
        Assert.Equal(4500, await WalletAsync(throttle));
    }

    [Fact]
    public async Task Request_SentSeveralTimesAtOnceAndRefused_CostsNothing()
    {
        await using var engine = await StartAsync(Wallet, LimitBy.FixedWindow("small", 1, "1s", "user"));

        var decisions = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => engine.Throttle.AcquireAsync(Render).AsTask()));

        Assert.All(decisions, decision => Assert.False(decision.IsAllowed));
        Assert.Equal(5000, await WalletAsync(engine.Throttle));
    }

    [Fact]
    public async Task Money_ForAKeyThatNoRequestHas_IsRefusedUnlessTheKeyIsInUse()
    {
        await using var engine = await StartAsync(Wallet);
        var throttle = engine.Throttle;
        await throttle.RunAsync("wallet", "ann", new CreditOp(100, "before"));
        await engine.Rules.ReplaceAsync([LimitBy.Credits("wallet", 100_000, 5000, "team", "user")]);

        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await throttle.RunAsync("wallet", "bob", new CreditOp(5, "order")));
        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await throttle.RunAsync("wallet", "a|b|c", new DebitOp(5, "order")));
        await Assert.ThrowsAnyAsync<ArgumentException>(async () => await throttle.ReturnAsync(new ThrottleRequest([], 5) { Rule = "wallet", Key = "bob" }));

        Assert.Equal(5005, (await throttle.RunAsync("wallet", "red|bob", new CreditOp(5, "order")))!.Value.Value.Balance);
        Assert.Equal(5000, (await throttle.RunAsync("wallet", "ann", new DebitOp(100, "move")))!.Value.Value.Balance);
    }

    [Theory]
    [InlineData(null, 500, 5000)]
    [InlineData(500L, 500, 5000)]
    [InlineData(120L, 120, 5000)]
    [InlineData(500L, 200, 4700)]
    [InlineData(0L, 200, 5000)]
    public async Task Refund_OfALaterRequestWithTheSameId_CountsOnce(long? settledAt, long refunded, long left)
    {
        await using var engine = await StartAsync(Wallet);
        var (throttle, refund) = (engine.Throttle, Render with { Id = new("job-1") { IsOfRefund = true } });
        await throttle.AcquireAsync(Render);
        await throttle.ReturnAsync(refund);
        var again = await throttle.AcquireAsync(Render);
        await (settledAt is null ? Task.CompletedTask : throttle.SettleAsync(again.Hold!, settledAt).AsTask());

        Assert.False((await throttle.ReturnAsync(refund with { Cost = refunded })).IsRepeated);
        Assert.True((await throttle.ReturnAsync(refund with { Cost = refunded })).IsRepeated);

        Assert.Equal(left, await WalletAsync(throttle));
    }

    [Theory]
    [InlineData(500, 5000)]
    [InlineData(100, 4800)]
    public async Task Refund_OfALaterRequestThatTheProgramHasPartlyReturned_Counts(long refunded, long left)
    {
        await using var engine = await StartAsync(Wallet);
        var (throttle, refund) = (engine.Throttle, Render with { Id = new("job-1") { IsOfRefund = true } });
        await throttle.AcquireAsync(Render);
        await throttle.ReturnAsync(refund);
        await throttle.AcquireAsync(Render);
        await throttle.ReturnAsync(Render with { Cost = 200 });

        Assert.False((await throttle.ReturnAsync(refund with { Cost = refunded })).IsRepeated);
        Assert.True((await throttle.ReturnAsync(refund with { Cost = refunded })).IsRepeated);

        Assert.Equal(left, await WalletAsync(throttle));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Settle_WhileTheRuleIsRemoved_TellsWhatRests(bool isBalance)
    {
        var monthly = LimitBy.TokenBucket("wallet", 5000, "5000/30d", "user") with { Durability = Durability.Persisted };
        await using var engine = await StartAsync(isBalance ? Wallet : monthly);
        var held = await engine.Throttle.AcquireAsync(Render);
        await engine.Rules.ReplaceAsync([]);

        Assert.Equal(4900, (await engine.Throttle.SettleAsync(held.Hold!, 100)).Single().Remaining);
    }

    [Fact]
    public async Task Settle_Late_ChargesABalanceThatWasWholeWhenItsLimitChanged()
    {
        await using var engine = await StartAsync(Wallet);
        var held = await engine.Throttle.AcquireAsync(Render);
        await engine.AdvanceAsync(RequestId.DefaultLifetime);
        Assert.Equal(5000, await WalletAsync(engine.Throttle));
        await engine.Rules.ReplaceAsync([LimitBy.TokenBucket("wallet", 10, "10/d", "user")]);

        Assert.Equal(300, (await engine.Throttle.SettleAsync(held.Hold!, 300)).Single().Settlement?.Charged);

        await engine.Rules.ReplaceAsync([Wallet]);
        Assert.Equal(4700, await WalletAsync(engine.Throttle));
    }

    [Fact]
    public async Task Settle_Late_ChargesPermitsAgainThatATokenBucketGotBack()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("wallet", 5000, "500/m", "user"));
        var held = await engine.Throttle.AcquireAsync(Render);
        await engine.Throttle.AcquireAsync([("user", "ann")], 4500);
        await engine.AdvanceAsync(RequestId.DefaultLifetime);
        Assert.Equal(2500 + 500, await WalletAsync(engine.Throttle));

        await engine.Throttle.SettleAsync(held.Hold!, 500);

        Assert.Equal(2500, await WalletAsync(engine.Throttle));
    }

    [Theory]
    [InlineData(false, 3000, 3000)]
    [InlineData(true, 3000, 3000)]
    [InlineData(false, 9000, 4990)]
    [InlineData(true, 9000, 4990)]
    public async Task Settle_UnderASmallerLimit_ChargesTheQuotaThatPaidTheEstimate(bool isBucket, long cost, long charged)
    {
        var quota = isBucket ? LimitBy.TokenBucket("wallet", 5000, "100/30d", "user") : LimitBy.FixedWindow("wallet", 5000, "30d", "user");
        await using var engine = await StartAsync(quota);
        var held = await engine.Throttle.AcquireAsync(Render);
        await engine.Rules.ReplaceAsync([LimitBy.TokenBucket("wallet", 100, "100/h", "user")]);
        await engine.Throttle.AcquireAsync([("user", "ann")], 10);

        var settlement = (await engine.Throttle.SettleAsync(held.Hold!, cost)).Single().Settlement;

        Assert.Equal((charged, cost - charged), (settlement?.Charged, settlement?.Uncharged));
        await engine.Rules.ReplaceAsync([quota]);
        Assert.Equal(4990 - charged, await WalletAsync(engine.Throttle));
    }

    private static async Task<long> WalletAsync(IThrottle throttle) => (await throttle.InspectAsync("wallet", "ann"))!.Value.Limiter.Remaining;
}
