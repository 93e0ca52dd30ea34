using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>Renames, purges and billing days with crashes, failing storage and old silos.</summary>
[Trait("Category", "Exhaustive")]
public sealed class RenameAndPurgeTests : IAsyncLifetime
{
    private static readonly Rule Paid = LimitBy.Credits("paid", 10_000, 10, "user");
    private static readonly Rule Billed = new() { Id = "billed", Key = ["team"], Limit = new FixedWindowSpec(100, 0, CalendarUnit.Month) { BillingDayBy = "day" } };
    private ThrottleCluster _cluster = null!;

    private IThrottle Throttle => _cluster.ThrottleOf(_cluster.Silos[0]);

    private IRules Rules => ThrottleCluster.RulesOf(_cluster.Silos[0]);

    public async Task InitializeAsync()
    {
        _cluster = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Paid] });
        await Throttle.RunAsync("paid", "1", new CreditOp(990, "order"));
        await Throttle.RunAsync("paid", "2", new CreditOp(990, "order"));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Purge_OfARemovedRule_HitsEachStoredKeyOnceAcrossCrashes()
    {
        await Rules.ReplaceAsync([]);
        await Rules.PurgeAsync("paid");
        await CrashAsync();

        // This bucket begins in memory, and finds its record only under the next rule.
        await Rules.ReplaceAsync([LimitBy.TokenBucket("paid", 5, "5/s", "user")]);
        await Throttle.AcquireAsync([("user", "2")]);
        await Rules.ReplaceAsync([Paid]);
        await Throttle.RunAsync("paid", "1", new CreditOp(5, "order"));
        Assert.Equal(9, (await Throttle.AcquireAsync([("user", "2")])).Remaining);
        await CrashAsync();

        Assert.Equal(14, (await Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    [Fact]
    public async Task Purge_DuringAWriteThatFails_GetsNothingBackFromIt()
    {
        var grain = _cluster.Bucket("paid", "1").GetGrainId();
        var (entered, purged) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        _cluster.Storage.Delay = id => id == grain && entered.TrySetResult() ? purged.Task : Task.CompletedTask;
        var taking = Throttle.AcquireAsync([("user", "1")], 500).AsTask();
        await entered.Task;

        await Rules.PurgeAsync("paid");
        await Throttle.InspectAsync("paid", "1");
        purged.SetException(new IOException("The disk is full."));

        Assert.NotNull((await taking).Error);
        Assert.Equal(9, (await Throttle.AcquireAsync([("user", "1")])).Remaining);
    }

    [Fact]
    public async Task RenameAndBillingDay_AfterACrash_StillHold()
    {
        await Rules.ReplaceAsync([.. Rules.Current.Renamed(0, "wallet"), Billed]);
        await Throttle.AcquireAsync([("team", "1"), ("day", "15")], 100);
        await CrashAsync();

        Assert.Equal(999, (await Throttle.AcquireAsync([("user", "1")])).Remaining);
        Assert.Equal("1", Assert.Single((await _cluster.Silos[0].ServiceProvider.GetRequiredService<IBucketList>().ListAsync("wallet", null, 10))!.Buckets).Key);
        Assert.Equal(TimeSpan.FromDays(14), (await Throttle.AcquireAsync([("team", "1"), ("day", "2")])).RetryAfter);
        await _cluster.AdvanceAsync(TimeSpan.FromDays(20));
        await _cluster.EndBucketsAsync();
        Assert.Equal(TimeSpan.FromDays(25), (await Throttle.AcquireAsync([("team", "1")])).ResetAfter);
    }

    private async Task CrashAsync()
    {
        var setup = _cluster.Setup with
        {
            Storage = _cluster.Storage.Copy(),
            Start = _cluster.Time.GetUtcNow(),
            Stop = new(),
        };
        await _cluster.DisposeAsync();
        _cluster = await ThrottleCluster.StartAsync(setup);
    }
}
