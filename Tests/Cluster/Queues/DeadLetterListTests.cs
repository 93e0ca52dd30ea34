using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Queues;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;
using Throttle.Tests.Cluster.Harness;
using Throttle.Tests.Cluster.Upkeep;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>The dead letters of a whole rule are found wherever they are.</summary>
public sealed class DeadLetterListTests
{
    [Theory]
    [InlineData(Durability.Persisted)]
    [InlineData(Durability.Memory)]
    [Trait("Category", "Exhaustive")]
    public async Task List_OfMoreKeysThanAPage_HasEachDeadLetterOnce_AlsoAfterACrashIfTheyAreStored(Durability durability)
    {
        Rule[] rules = [LimitBy.Queue("mail", 20, "1/s", "user") with { Durability = durability }, LimitBy.Queue("mail2", 20, "1/s", "user")];
        var worker = new Worker { Answer = (delivery, _) => new(delivery.Key == "fine" ? WorkResult.Done : WorkResult.Failed("no")) };
        await using var cluster = await ThrottleCluster.StartAsync(new() { Rules = rules, Processor = worker });
        var keys = Enumerable.Range(0, IDeadLetterGrain.PageKeys + 5).Select(key => $"{key}").Append("").Order(StringComparer.Ordinal).ToArray();
        await Task.WhenAll(keys.Concat(["fine", "removed"]).Select(key => cluster.Queues.EnqueueAsync("mail", key, new("job", default)).AsTask()));
        await cluster.Queues.EnqueueAsync("mail2", "other", new("job", default));
        await Eventually.IsTrueAsync(async () => await cluster.Queues.RemoveFailedAsync("mail", "removed", "job") == WorkEdit.Done, "one is removed");

        await Eventually.IsTrueAsync(async () => (await ListAsync(cluster)).SequenceEqual(keys), "every dead letter is listed");

        // A repeat is answered once storage has everything so far.
        await Task.WhenAll(keys.Select(key => cluster.Queues.EnqueueAsync("mail", key, new("job", default)).AsTask()));
        await using var restarted = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = rules, Processor = worker, Storage = cluster.Storage.Copy() });
        Assert.Equal(durability == Durability.Memory ? [] : keys, await ListAsync(restarted));
        Assert.Equal(keys[^2..], await cluster.Queues.ListDeadLettersAsync("mail", keys[^3]).Select(dead => dead.Key).ToArrayAsync());
    }

    [Fact]
    public async Task DeadLetters_ThatTheLastReleaseStored_AreListedAfterASweep()
    {
        await using var server = new DataServer();
        await server.StartAsync();
        await server.StopAsync();
        var name = new RecordName(RecordNames.Work, RecordNames.QueueGrain, "mail/old");
        var stored = Throttle.Silo.Backups.OfflineStore.Codec.Write(name, new WorkRecord { Failed = [new() { Id = "job", FailedAtTicks = 1 }] });
        await server.Offline.ChangeAsync(records => records.WriteAsync(name, null, stored), mayCreate: false, default);

        await server.StartAsync();

        await Eventually.IsTrueAsync(
            async () => await server.Records.ReadAsync(RecordNames.OfIndex(WorkIndex.DeadLetterKeyOf(name.Key))) is not null, "a sweep has entered them");

        Assert.Contains("\"key\":\"old\"", await server.ReadAsync("/v1/failed/mail"), StringComparison.Ordinal);
    }

    private static ValueTask<string[]> ListAsync(ThrottleCluster cluster) => cluster.Queues.ListDeadLettersAsync("mail").Select(dead => dead.Key).ToArrayAsync();
}
