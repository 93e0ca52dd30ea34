using Throttle.Core;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Storage;

/// <summary>Permits have come back to a persisted bucket, and its silo then crashes or stops.</summary>
public sealed class StoredReturnTests : IAsyncLifetime
{
    private ThrottleCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await ThrottleCluster.StartAsync(new()
    {
        Rules =
        [
            LimitBy.Concurrency("jobs", 10, "30m", "jobs"),
            LimitBy.FixedWindow("daily", 10, "1d", "daily"),
            LimitBy.TokenBucket("slow", 10, "10/d", "slow"),
            LimitBy.SlidingLog("log", 10, "1d", "log"),
        ],
    });

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task Lease_ThatEndedBeforeACrash_StaysEnded(int held)
    {
        var decision = await TakeAsync("jobs", held);
        await _cluster.Throttle.ReturnAsync(decision);
        await _cluster.CatchUpAsync(_cluster.Bucket("jobs", "1"));
        await _cluster.SettleAsync();

        await using var next = await ThrottleCluster.StartAsync(new() { Rules = _cluster.Setup.Rules, Storage = _cluster.Storage.Copy() });

        Assert.Equal(10 - held, await ReadAsync(next, "jobs"));
    }

    [Fact]
    public async Task Lease_ThatEndsWhileTheStoreFails_IsConfirmed()
    {
        var decision = await TakeAsync("jobs", held: 0);
        _cluster.Storage.Break((_, _) => StorageFault.FailsBefore);

        var isReturned = await _cluster.Throttle.ReturnAsync(decision);

        _cluster.Storage.Break(null);
        Assert.True(isReturned);
        Assert.Equal(10, await ReadAsync(_cluster, "jobs"));
    }

    [Theory]
    [InlineData("jobs", 0)]
    [InlineData("jobs", 2)]
    [InlineData("daily", 0)]
    [InlineData("daily", 2)]
    [InlineData("slow", 0)]
    [InlineData("slow", 2)]
    [InlineData("log", 0)]
    public async Task Return_ThatTheStoreHasMissed_IsStoredByTheNextSilo(string rule, int held)
    {
        var decision = await TakeAsync(rule, held);
        _cluster.Storage.Break((_, grain) => $"{grain.Type}" == "throttle-token-bucket" ? StorageFault.FailsBefore : StorageFault.None);
        await Record.ExceptionAsync(async () => await _cluster.Throttle.ReturnAsync(decision));

        await _cluster.MoveShardAsync(_cluster.Silos[0], rule, "1");
        _cluster.Storage.Break(null);

        Assert.Equal(10 - held, await ReadAsync(_cluster, rule));
        await _cluster.EndBucketsAsync();
        await using var next = await ThrottleCluster.StartAsync(new() { Rules = _cluster.Setup.Rules, Storage = _cluster.Storage.Copy() });
        Assert.Equal(10 - held, await ReadAsync(next, rule));
    }

    private static async Task<long> ReadAsync(ThrottleCluster cluster, string rule) =>
        (await cluster.Throttle.PeekAsync(new([(rule, "1")], 0))).Remaining;

    private async Task<Decision> TakeAsync(string rule, int held)
    {
        await _cluster.PlaceAsync(_cluster.Silos[1], rule, "1");
        await _cluster.Throttle.AcquireAsync([(rule, "1")], held);
        return await _cluster.Throttle.AcquireAsync([(rule, "1")], 3);
    }
}
