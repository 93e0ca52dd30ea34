using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Audit;
using Throttle.Core.Idempotency;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Rules;

/// <summary>The memory of changes and of their answers, at its bounds and with failing storage.</summary>
public sealed class ReportedChangeTests(SharedCluster shared) : IClassFixture<SharedCluster>, IDisposable
{
    public void Dispose() => shared.Cluster.Storage.Break(null);

    [Fact]
    public async Task Change_ReportedAgainAfterAFailedWriteAndADeactivation_IsListedOnce()
    {
        var (cluster, entry) = (shared.Cluster, EntryAt(0));
        var log = cluster.Client.ServiceProvider.GetRequiredService<IAuditLog>();
        var idempotent = (IIdempotentAuditLog)log;
        cluster.Storage.Break((operation, _) => operation == StorageOperation.Write ? StorageFault.FailsAfter : StorageFault.None);
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await idempotent.AddOnceAsync(entry, isRepeat: true));
        cluster.Storage.Break(null);

        await idempotent.AddOnceAsync(entry, isRepeat: false);
        await cluster.Host.DeactivateAsync(cluster.Client.GetGrain<IAuditGrain>(IAuditGrain.Key));
        await idempotent.AddOnceAsync(entry, isRepeat: true);

        Assert.Equal([entry], (await log.ListAsync(null, 10)).Entries);
    }

    [Fact]
    public void Change_ThatTheLogHasDropped_IsNotListedAgain()
    {
        var (changes, first) = (new RecordedChanges(), EntryAt(0));
        changes.Add(first);
        Enumerable.Range(1, IAuditLog.MaxEntries).Select(EntryAt).ToList().ForEach(changes.Add);

        Assert.False(changes.TryAdd(first, isRepeat: true));
        Assert.True(changes.TryAdd(EntryAt(1), isRepeat: true));
    }

    [Fact]
    public void Answers_BeyondTheBound_LoseTheOldest()
    {
        var table = new AnswerTable(isForEdits: true);
        var calls = Enumerable.Range(0, AnswerTable.MaxEdits + 1).Select(_ => new StoredAnswer(Guid.NewGuid(), default, 0)).ToList();
        calls.ForEach(call => table.End(call with { Answer = [] }));

        Assert.NotNull(table.Begin(calls[1]));
        Assert.Null(table.Begin(calls[0]));
    }

    [Fact]
    public void Call_ThatNeverEnds_BlocksItsRepeatForAMinute()
    {
        var (table, call) = (new AnswerTable(isForEdits: true), new StoredAnswer(Guid.NewGuid(), default, 0));
        table.Begin(call);

        Assert.Equal(call, table.Begin(call with { At = TimeSpan.TicksPerMinute - 1 }));
        Assert.Null(table.Begin(call with { At = TimeSpan.TicksPerMinute }));
    }

    private static AuditEntry EntryAt(int second) =>
        new(DateTimeOffset.UnixEpoch.AddSeconds(second), "billing", AuditActions.Credit, "paid", "x", "0", "5", null) { Identity = Guid.NewGuid() };
}
