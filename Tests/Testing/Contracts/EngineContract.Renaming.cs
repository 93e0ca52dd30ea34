using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <content>Renames, which keep the buckets of a rule, and purges, which end them.</content>
public abstract partial class EngineContract
{
    private static readonly Rule Purse = LimitBy.Credits("purse", 10_000, 10, "user");

    [Fact]
    public async Task Rename_TwiceAndBack_KeepsBalancesHoldsAndPurchaseIds()
    {
        await using var engine = await StartAsync(Purse);
        await CreditAsync(engine, "purse", "1", 990, "order");
        await using var first = await engine.Throttle.HoldAsync(new ThrottleRequest([("user", "1")], 100));

        await RenameAsync(engine, "second");
        await using var second = await engine.Throttle.HoldAsync(new ThrottleRequest([("user", "1")], 200));
        var taken = await engine.Throttle.AcquireAsync([("user", "1")], 50);
        Assert.Equal(("second", 650), (taken.Rule!.Id, taken.Remaining));
        Assert.Null(await engine.Throttle.InspectAsync("purse", "1"));

        await RenameAsync(engine, "third");
        Assert.Equal("third", Assert.Single(await first.SettleAsync(10)).Rule.Id);
        Assert.True(await engine.Throttle.ReturnAsync(taken));
        Assert.Equal((CreditOutcome.Repeated, 790), await CreditAsync(engine, "third", "1", 990, "order"));

        await engine.Rules.ReplaceAsync([Purse]);
        Assert.Equal(970, Assert.Single(await second.SettleAsync(20)).Remaining);
    }

    [Fact]
    public async Task Rename_OfARuleWithLeases_KeepsThem()
    {
        await using var engine = await StartAsync(LimitBy.Concurrency("jobs", 2, "30s", "user"));
        var before = await engine.Throttle.AcquireAsync([("user", "1")]);
        await RenameAsync(engine, "tasks");
        var after = await engine.Throttle.AcquireAsync([("user", "1")]);
        await RenameAsync(engine, "runs");

        Assert.False((await engine.Throttle.AcquireAsync([("user", "1")])).IsAllowed);
        Assert.NotNull(await engine.Throttle.RenewLeaseAsync(before.Lease!));
        Assert.True(await engine.Throttle.EndLeaseAsync(before.Lease!));
        Assert.True(await engine.Throttle.EndLeaseAsync(after.Lease!));
    }

    [Fact]
    public async Task Rename_OfARuleWithOverrides_KeepsThemAlsoInBatchesAndAfterARollback()
    {
        var rule = LimitBy.FixedWindow("first-name", 5, "1m", "user");
        await using var engine = await StartAsync(rule);
        ThrottleRequest[] all = [new([("user", "1")]), new([("user", "2")]), new([("user", "3")])];
        await engine.Rules.SetOverrideAsync(new("first-name", "1", new FixedWindowSpec(50, TimeSpan.TicksPerMinute), EditNote.Program));
        await engine.SpreadOverridesAsync();
        await engine.Throttle.ReserveEachAsync(all);

        await RenameAsync(engine, "next-name");
        await engine.Rules.SetOverrideAsync(new("next-name", "2", new FixedWindowSpec(70, TimeSpan.TicksPerMinute), EditNote.Program));
        await engine.SpreadOverridesAsync();
        Assert.Equal([48, 68, 3], (await engine.Throttle.ReserveEachAsync(all)).Select(decision => decision.Remaining));
        Assert.NotNull(await engine.Rules.RemoveOverrideAsync("next-name", "1"));
        await engine.SpreadOverridesAsync();

        await engine.Rules.ReplaceAsync([rule]);
        Assert.Equal([2, 67, 2], (await engine.Throttle.ReserveEachAsync(all)).Select(decision => decision.Remaining));
    }

    [Fact]
    public async Task Buckets_NamedAfterTheIdWasChanged_AreBack()
    {
        await using var engine = await StartAsync(Purse);
        await CreditAsync(engine, "purse", "1", 990, "order");

        await engine.Rules.ReplaceAsync([Purse with { Id = "pouch" }]);
        Assert.Equal(9, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);
        await engine.Rules.ReplaceAsync([Purse with { Id = "pouch", Buckets = "purse" }]);

        Assert.Equal(999, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    [Theory]
    [InlineData("present")]
    [InlineData("removed")]
    [InlineData("renamed")]
    [InlineData("blocked")]
    [InlineData("quota")]
    [InlineData("queue")]
    public async Task Purge_OfARule_EndsItsBalancesHoldsAndIdsOnce(string state)
    {
        var other = LimitBy.Credits("spared", 100, 10, "team");
        await using var engine = await StartAsync(Purse, other);
        await CreditAsync(engine, "purse", "1", 990, "order");
        await CreditAsync(engine, "spared", "1", 50, "order");
        await using var hold = await engine.Throttle.HoldAsync(new ThrottleRequest([("user", "1")], 100));
        await engine.Rules.ReplaceAsync(state switch
        {
            "present" => [Purse, other],
            "removed" => [other],
            "renamed" => [Purse with { Id = "renamed", Buckets = "purse" }, other],
            "blocked" => [Purse with { Limit = new BlockSpec(null) }, other],
            "quota" => [LimitBy.FixedWindow("purse", 5, "1h", "user"), other],
            _ => [LimitBy.Queue("purse", 5, "1/s", "user"), other],
        });
        await engine.Throttle.AcquireAsync([("user", "1")]);

        await engine.Rules.PurgeAsync(state == "renamed" ? "renamed" : "purse");
        await engine.Rules.ReplaceAsync([Purse, other]);

        await hold.SettleAsync(0);
        Assert.Equal((CreditOutcome.Added, 15), await CreditAsync(engine, "purse", "1", 5, "order"));
        await engine.Rules.ReplaceAsync([other]);
        await engine.Rules.ReplaceAsync([other, Purse]);
        Assert.Equal(14, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);
        Assert.Equal(59, (await engine.Throttle.AcquireAsync([("team", "1")])).Remaining);
    }

    [Fact]
    public async Task Purge_RepeatedWithItsVersionOrByAFormerId_ChangesNothing()
    {
        await using var engine = await StartAsync(LimitBy.TokenBucket("hourly", 5, "1/h", "user"));
        await engine.Throttle.AcquireAsync([("user", "1")], 5);
        var version = engine.Rules.Current.Version;
        await engine.Rules.PurgeAsync("hourly", version);
        Assert.Equal(4, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);

        await Assert.ThrowsAsync<RuleVersionConflictException>(async () => await engine.Rules.PurgeAsync("hourly", version));
        await RenameAsync(engine, "by-hour");
        await Assert.ThrowsAsync<ArgumentException>(async () => await engine.Rules.PurgeAsync("hourly"));
        await Assert.ThrowsAsync<ArgumentException>(async () => await engine.Rules.PurgeAsync("No Id"));

        Assert.Equal(3, (await engine.Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    private static async Task RenameAsync(EngineHarness engine, string newId) => await engine.Rules.ReplaceAsync(engine.Rules.Current.Renamed(0, newId));
}
