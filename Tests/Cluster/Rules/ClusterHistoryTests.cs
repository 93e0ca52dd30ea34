using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>The versions of the cluster's rules, and its audit log, in storage.</summary>
public sealed class ClusterHistoryTests(SharedCluster shared) : IClassFixture<SharedCluster>, IDisposable
{
    private ThrottleCluster Cluster => shared.Cluster;

    private IRuleHistory History => Cluster.Client.ServiceProvider.GetRequiredService<IRuleHistory>();

    private IAuditLog Audit => Cluster.Client.ServiceProvider.GetRequiredService<IAuditLog>();

    public void Dispose() => Cluster.Storage.Break(null);

    [Fact]
    public async Task History_OfManyEdits_HasEachVersionEvenAfterItsGrainHasEnded()
    {
        var first = Cluster.Rules.Current.Version;
        for (var i = 1; i <= 25; i++)
        {
            await Cluster.Rules.ReplaceAsync([.. Enumerable.Range(i, 3).Select(RuleOf)], note: new("anna", $"edit {i}"));
        }

        await Cluster.EndRuleGrainAsync();

        var versions = await History.ListAsync(null, 25);
        Assert.Equal(Enumerable.Range(1, 25).Reverse().Select(i => (first + i, "anna", (string?)$"edit {i}")), versions.Select(v => (v.Number, v.Note.Author, v.Note.Comment)));
        Assert.Equal((1, 1, 0), (versions[0].Added, versions[0].Removed, versions[0].Changed));
        Assert.Equal(first + 11, Assert.Single(await History.ListAsync(first + 12, 1)).Number);
        for (var i = 1; i <= 25; i++)
        {
            Assert.Equal(Enumerable.Range(i, 3).Select(RuleOf), (await History.FindAsync(first + i))!.Rules);
        }

        Assert.Null(await History.FindAsync(first + 26));
    }

    [Fact]
    public async Task History_StorageFails_EditIsRefusedAndTheNextOneIsListedOnce()
    {
        await Cluster.Rules.ReplaceAsync([RuleOf(1)]);
        var version = (await Cluster.Rules.ReplaceAsync([RuleOf(2)])).Version;
        Cluster.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.FailsAfter : StorageFault.None);
        await Assert.ThrowsAsync<FailureException>(async () => await Cluster.Rules.ReplaceAsync([RuleOf(3)]));
        Cluster.Storage.Break(null);

        await Cluster.Rules.ReplaceAsync([RuleOf(4)]);

        Assert.Equal([version + 1, version, version - 1], (await History.ListAsync(null, 3)).Select(v => v.Number));
        Assert.Equal(RuleOf(1), Assert.Single((await History.FindAsync(version - 1))!.Rules));
    }

    [Fact]
    public async Task Audit_OfManyAtOnce_HasAllEvenAfterItsGrainHasEnded()
    {
        var entries = Enumerable.Range(0, 250).Select(i => new AuditEntry(DateTimeOffset.UnixEpoch.AddSeconds(i), "anna", AuditActions.Reset, "a", $"{i}", "1", "2", null)).ToArray();
        await Task.WhenAll(entries.Select(entry => Audit.AddAsync(entry).AsTask()));
        await Cluster.Host.DeactivateAsync(Cluster.Client.GetGrain<IAuditGrain>(IAuditGrain.Key));

        var listed = new List<AuditEntry>();
        long? next = null;
        do
        {
            var page = await Audit.ListAsync(next, 70);
            listed.AddRange(page.Entries);
            next = page.Next;
        }
        while (next is not null);

        Assert.Equal(entries.Select(entry => entry.Key!).Order(StringComparer.Ordinal), listed.Select(entry => entry.Key!).Order(StringComparer.Ordinal));
        Assert.Equal(entries[7], listed.Single(entry => entry.Key == "7"));
    }

    private static Rule RuleOf(int i) => LimitBy.TokenBucket($"r{i}", i, "1/m", "user");
}
