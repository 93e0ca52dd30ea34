using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Storage;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Storage;

/// <summary>Balances, quotas and ids when storage fails, loses writes, or is all that is left after a crash.</summary>
public sealed class StoredBalanceTests : IAsyncLifetime
{
    private static readonly Rule Paid = LimitBy.Credits("paid", 1_000_000, 0, "user") with { OnError = OnError.Deny };
    private static readonly Rule Monthly = Paid with { Id = "monthly", Key = ["team"], Limit = new FixedWindowSpec(1_000, 0, CalendarUnit.Month) };
    private ThrottleCluster _cluster = null!;

    private IThrottle Throttle => _cluster.ThrottleOf(_cluster.Silos[0]);

    private IRules Rules => ThrottleCluster.RulesOf(_cluster.Silos[0]);

    private GrainId Grain => _cluster.Bucket("paid", "1").GetGrainId();

    public async Task InitializeAsync()
    {
        _cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Paid, Monthly] });
        await Throttle.RunAsync("paid", "1", new CreditOp(5_000, "first"));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(0)]
    [InlineData(30)]
    public async Task Repeat_OfARecordReadSoonAfterItsOwnerWasLost_IsAnsweredOnlyAfterAWrite(int secondsLater)
    {
        await using var cluster = await ThrottleCluster.StartAsync(new() { Silos = 2, Rules = [Paid] });
        var (throttle, victim) = (cluster.ThrottleOf(cluster.Silos[0]), cluster.Silos[1]);
        await cluster.PlaceAsync(victim, "paid", "1");
        await throttle.RunAsync("paid", "1", new CreditOp(5_000, "first"));
        await throttle.AcquireAsync(Ask(100, "job"));
        await cluster.KillAsync(victim);
        cluster.Storage.Break((operation, grain) =>
            operation != StorageOperation.Read && grain == Grain ? StorageFault.FailsBefore : StorageFault.None);
        await Eventually.IsTrueAsync(async () => (await throttle.PeekAsync(Ask(1))).Error is null, "the new owner answers");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(secondsLater));

        var unclaimed = await throttle.AcquireAsync(Ask(100, "job"));
        cluster.Storage.Break(null);
        var claimed = await throttle.AcquireAsync(Ask(100, "job"));

        Assert.NotNull(unclaimed.Error);
        Assert.Equal((true, 4_900), (claimed.IsRepeated, claimed.Remaining));
    }

    [Theory]
    [InlineData(StorageFault.FailsBefore)]
    [InlineData(StorageFault.FailsAfter)]
    public async Task EveryChange_ThatCannotBeStored_HasNoEffect(StorageFault fault)
    {
        var open = await Throttle.HoldAsync(Ask(100));
        _cluster.Storage.Break((operation, _) => operation == StorageOperation.Read ? StorageFault.None : fault);

        Assert.All(await Task.WhenAll(Enumerable.Range(0, 4).Select(i => Throttle.AcquireAsync(Ask(500, $"{i / 2}")).AsTask())), d => Assert.NotNull(d.Error));
        Assert.NotNull((await Throttle.ReturnAsync(Ask(30))).Error);
        Assert.NotNull((await Throttle.RunAsync("paid", "1", new CreditOp(7, "credit")))?.Error);
        Assert.NotNull((await Throttle.RunAsync("paid", "1", new DebitOp(9, "debit")))?.Error);
        Assert.NotNull((await Throttle.RunAsync("paid", "1", new ResetOp()))?.Error);
        await _cluster.SettleAsync();
        _cluster.Storage.Break(null);

        Assert.Equal(4_900, await LeftAsync());
        Assert.Equal(CreditOutcome.Added, (await Throttle.RunAsync("paid", "1", new CreditOp(7, "credit")))?.Value.Outcome);
        await open.SettleAsync(0);
        await CrashAsync();
        Assert.Equal(5_007, await LeftAsync());
    }

    [Fact]
    public async Task Reset_RepeatedWhileReadsFail_KeepsLaterPurchases()
    {
        await Throttle.RunAsync("paid", "1", new ResetOnceOp("once"));
        await Throttle.RunAsync("paid", "1", new CreditOp(700, "later"));
        await _cluster.EndBucketsAsync();
        var reads = 0;
        _cluster.Storage.Break((operation, _) => operation == StorageOperation.Read && Interlocked.Increment(ref reads) == 1 ? StorageFault.FailsBefore : StorageFault.None);

        await Throttle.RunAsync("paid", "1", new ResetOnceOp("once"));

        Assert.Equal(700, await LeftAsync());
    }

    [Fact]
    public async Task Request_WhoseRepetitionFails_StaysCharged()
    {
        ThrottleRequest request = new([("user", "1"), ("team", "1")], 400) { Id = new("a") };
        await Throttle.AcquireAsync(request);
        _cluster.Storage.Break((_, grain) => grain == Grain ? StorageFault.None : StorageFault.FailsBefore);

        Assert.NotNull((await Throttle.AcquireAsync(request)).Error);

        await _cluster.SettleAsync();
        Assert.Equal((4_600, 600), (await LeftAsync(), await LeftAsync("monthly")));
    }

    [Fact]
    public async Task Refunds_ThatWereAcknowledged_SurviveACrash()
    {
        await Throttle.AcquireAsync(Ask(3_000));
        await Throttle.ReturnAsync(Ask(3_000));
        await Throttle.ReturnAsync(await Throttle.AcquireAsync([("team", "1")], 600));
        await CrashAsync();
        Assert.Equal((5_000, 1_000), (await LeftAsync(), await LeftAsync("monthly")));

        Assert.False((await Throttle.AcquireAsync([("user", "1"), ("team", "1")], 1_001)).IsAllowed);
        await CrashAsync();
        Assert.Equal(5_000, await LeftAsync());
    }

    [Fact]
    public async Task Quota_OfRequestsThatAnotherRuleRefuses_IsNotWrittenEachTime()
    {
        for (var i = 0; i < 100; i++)
        {
            Assert.False((await Throttle.AcquireAsync([("user", "penniless"), ("team", "1")])).IsAllowed);
        }

        // The first grant, its return, and one batch.
        Assert.Equal(3, _cluster.Storage.WritesOf(_cluster.Bucket("monthly", "1").GetGrainId()));
    }

    [Fact]
    public async Task Quota_AfterFiveCallsAndFiveCrashes_LacksFive()
    {
        for (var i = 0; i < 5; i++)
        {
            await Throttle.AcquireAsync([("team", "1")]);
            await CrashAsync();
        }

        Assert.Equal(995, await LeftAsync("monthly"));

        await Throttle.AcquireAsync([("team", "1")], 800);
        await Throttle.AcquireAsync([("team", "1")], 2);
        await CrashAsync();
        Assert.Equal(191, await LeftAsync("monthly"));
    }

    [Fact]
    public async Task BalanceAndQuota_WhoseKeysBeganAnewInMemory_AreFoundByTheRollback()
    {
        await Throttle.AcquireAsync(new([("team", "1")], 900) { Id = new("exact") });
        await Rules.ReplaceAsync([LimitBy.TokenBucket("paid", 10, "10/s", "user"), LimitBy.TokenBucket("monthly", 10, "10/s", "team")]);
        await CrashAsync();
        await _cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.True((await Throttle.AcquireAsync([("user", "1"), ("team", "1")], 3)).IsAllowed);

        await Rules.ReplaceAsync([Paid, Monthly]);

        Assert.Equal((5_000, 97), (await LeftAsync(), await LeftAsync("monthly")));
    }

    [Fact]
    public async Task Permits_ReturnedWhileNoRuleReadsTheRecord_ReachTheBalance()
    {
        foreach (var edit in (Rule[][])[[], [LimitBy.Unlimited("paid", "user")], [LimitBy.TokenBucket("paid", 10, "10/s", "user")]])
        {
            var (hold, taken) = (await Throttle.HoldAsync(Ask(500)), await Throttle.AcquireAsync(Ask(70)));
            await Rules.ReplaceAsync(edit);
            await CrashAsync();
            await hold.SettleAsync(0);
            await CrashAsync();
            await Throttle.ReturnAsync(taken);
            await CrashAsync();

            await Rules.ReplaceAsync([Paid]);
            Assert.Equal(5_000, await LeftAsync());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Owner_ThatFindsAnOlderRecordOrNone_RestoresItsState(bool isEmpty)
    {
        var replica = isEmpty ? new() : _cluster.Storage.Copy();
        await Throttle.RunAsync("paid", "1", new CreditOp(7_000, "second"));
        await TakeWithIdsAsync(0, 100);
        _cluster.Storage.GoBackTo(replica);

        Assert.Equal(11_899, (await Throttle.AcquireAsync(Ask(1))).Remaining);

        await CrashAsync();
        await TakeWithIdsAsync(0, 100);
        Assert.Equal(11_899, await LeftAsync());
    }

    [Fact]
    public async Task Owner_ThatFindsTheRecordOfAnotherOwner_GivesWay()
    {
        var replica = _cluster.Storage.Copy();
        await TakeWithIdsAsync(0, 5);
        await using (var other = await ThrottleCluster.StartAsync(_cluster.Setup with { Storage = replica }))
        {
            await other.Throttle.AcquireAsync(Ask(4_000));
        }

        _cluster.Storage.GoBackTo(replica);

        Assert.NotNull((await Throttle.AcquireAsync(Ask(4_000))).Error);
        Assert.Equal(1_000, await LeftAsync());
    }

    [Fact]
    [Trait("Category", "Exhaustive")]
    public async Task Ids_InTheirThousands_CostNoLargerWritesAndLeaveNoPages()
    {
        await Throttle.RunAsync("paid", "1", new CreditOp(15_000, "second"));
        var hold = (await Throttle.HoldAsync(Ask(5_000))).Decision.Hold!;
        await TakeWithIdsAsync(0, 100);
        var atFew = await BytesOfOnePageAsync(100);
        await TakeWithIdsAsync(132, 10_000);

        Assert.InRange(await BytesOfOnePageAsync(10_132), atFew / 2, atFew * 11 / 10);

        await CrashAsync();
        await TakeWithIdsAsync(0, 200);
        Assert.Equal(20_000 - 10_164 - 100, (await Throttle.SettleAsync(hold, 100))[0].Remaining);

        await _cluster.AdvanceAsync(TimeSpan.FromDays(2));
        await Throttle.AcquireAsync(Ask(1));
        await Eventually.IsTrueAsync(() => _cluster.Storage.Grains.Count(grain => grain == Grain) == 1, "the pages are deleted");
        await CrashAsync();
        Assert.Equal(CreditOutcome.OtherAmount, (await Throttle.RunAsync("paid", "1", new CreditOp(1, "first")))?.Value.Outcome);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task Hold_ThatExpiredBeforeACrash_ComesBackOnce(int otherIds)
    {
        await Throttle.AcquireAsync(Ask(1_000) with { Id = new("hold") { OnExpiry = OnExpiry.Return, Lifetime = TimeSpan.FromSeconds(1) } });
        await TakeWithIdsAsync(0, otherIds);
        await _cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await Throttle.AcquireAsync(Ask(600));

        await CrashAsync();

        Assert.Equal(4_400 - otherIds, await LeftAsync());
    }

    private static ThrottleRequest Ask(long cost, string? id = null) => new([("user", "1")], cost) { Id = id is null ? null : new(id) };

    private async Task<long> LeftAsync(string rule = "paid") => (await Throttle.InspectAsync(rule, "1"))!.Value.Limiter.Remaining;

    private async Task TakeWithIdsAsync(int first, int count)
    {
        for (var id = first; id < first + count; id++)
        {
            Assert.True((await Throttle.AcquireAsync(Ask(1, $"id-{id}"))).IsAllowed);
        }
    }

    private async Task<long> BytesOfOnePageAsync(int first)
    {
        var before = _cluster.Storage.BytesWritten;
        await TakeWithIdsAsync(first, IdPages.PageSize);
        return _cluster.Storage.BytesWritten - before;
    }

    /// <summary>Ends every bucket, and discards what it wrote while ending.</summary>
    private async Task CrashAsync()
    {
        var stored = _cluster.Storage.Copy();
        await _cluster.EndBucketsAsync();
        _cluster.Storage.GoBackTo(stored);
    }
}
