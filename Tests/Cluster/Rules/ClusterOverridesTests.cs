using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>The cluster's overrides in storage, and on their way to every node.</summary>
public sealed class ClusterOverridesTests(SharedCluster shared) : IClassFixture<SharedCluster>, IAsyncLifetime, IDisposable
{
    private ThrottleCluster Cluster => shared.Cluster;

    private IRuleGrain Grain => Cluster.Client.GetRuleGrain();

    public Task InitializeAsync() => Cluster.UseAsync(LimitBy.TokenBucket("api", 5, "5/h", "user"));

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => Cluster.Storage.Break(null);

    [Fact]
    public async Task Overrides_AfterTheirGrainHasEnded_AreStillThere()
    {
        await Cluster.Rules.SetOverrideAsync(Of("1"));
        await Cluster.Rules.SetOverrideAsync(Of("2"));
        Assert.Equal(Of("1"), await Cluster.Rules.RemoveOverrideAsync("api", "1"));
        await Cluster.EndRuleGrainAsync();

        await Cluster.Rules.SetOverrideAsync(Of("3"));

        await Cluster.EveryoneHasOverridesAsync(Cluster.Rules);
        Assert.Equal(["2", "3"], Cluster.Rules.Overrides.All().Select(one => one.Key).Order(StringComparer.Ordinal));
        Assert.Null(await Cluster.Rules.RemoveOverrideAsync("api", "1"));
    }

    [Fact]
    public async Task Change_OfOneAmongMany_SendsOnlyItsPage()
    {
        // More than one answer can have.
        var page = new OverridePageWire(0, long.MaxValue / 2, [.. Enumerable.Range(0, 12_000).Select(i => OverrideWire.From(Of($"many-{i}")))]);
        await Grain.OfferOverridesAsync([page, page with { Number = 1, Version = page.Version + 1, Overrides = [OverrideWire.From(Of("last"))] }]);
        await Eventually.IsTrueAsync(() => Cluster.Rules.Overrides.Count == 12_001, "the client has all overrides");

        await Cluster.Rules.SetOverrideAsync(Of("new"));

        var changed = await Grain.GetOverridesAsync(page.Version + 1);
        Assert.InRange(Assert.Single(changed.Pages).Overrides.Length, 1, 12_001);
        Assert.Equal(changed.Version, changed.Pages[0].Version);
        Assert.Empty((await Grain.GetOverridesAsync(changed.Version)).Pages);
        await Cluster.EveryoneHasOverridesAsync(Cluster.Rules);

        foreach (var number in new[] { 0, 1 })
        {
            await Grain.OfferOverridesAsync([new(number, changed.Version + 1 + number, [])]);
        }

        await Eventually.IsTrueAsync(() => Cluster.Rules.Overrides.Count <= 1, "the overrides are gone");
    }

    [Fact]
    public async Task Overrides_ThatStorageHasLost_ComeBackFromTheNodes()
    {
        await Cluster.Rules.SetOverrideAsync(Of("1"));
        await Cluster.EveryoneHasOverridesAsync(Cluster.Rules);

        Cluster.Storage.Lose();
        await Cluster.EndRuleGrainAsync();

        await Eventually.IsTrueAsync(
            async () => (await Grain.GetOverridesAsync(0)).Pages.Any(page => page.Overrides.Any(one => one.Key == "1")), "a node has offered its overrides");
    }

    [Fact]
    public async Task Change_StorageFails_IsRefusedAndCanBeRepeated()
    {
        Cluster.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.FailsAfter : StorageFault.None);
        await Assert.ThrowsAsync<FailureException>(async () => await Cluster.Rules.SetOverrideAsync(Of("1")));
        Cluster.Storage.Break(null);

        await Cluster.Rules.SetOverrideAsync(Of("1"));

        Assert.Equal("1", Assert.Single(Cluster.Rules.Overrides.All()).Key);
    }

    private static KeyOverride Of(string key) => new("api", key, new TokenBucketSpec(20, new(20, TimeSpan.TicksPerHour)), new("anna", "a test"));
}
