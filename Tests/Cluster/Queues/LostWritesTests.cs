using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>A store that comes back older costs no work that a silo still has.</summary>
[Trait("Category", "Exhaustive")]
public sealed class LostWritesTests
{
    private static readonly Rule Mail = LimitBy.Queue("mail", 20, "1/s", "user") with { Deliver = new() { Attempts = 100 } };

    [Theory]
    [InlineData(0, 1, false)]
    [InlineData(3, 1, false)]
    [InlineData(3, 1, true)]
    [InlineData(3, 20_000, false)]
    public async Task Queue_WhoseStoreGoesBack_IsRestoredWithItsIndex_AndSurvivesACrashAfterwards(int keptItems, int payloadBytes, bool failsMeanwhile)
    {
        var (log, worker) = (new LoggedWarnings(), new Worker { Answer = (_, _) => new(WorkResult.Retry("down", TimeSpan.FromSeconds(5))) });
        await using var cluster = await ThrottleCluster.StartAsync(
            new() { Silos = 1, Rules = [Mail], Processor = worker, Services = services => services.AddSingleton<ILoggerProvider>(log) });
        var (ids, older) = (Enumerable.Range(0, 11).Select(i => $"{i}").ToArray(), cluster.Storage.Copy());
        for (var i = 0; i < 10; i++)
        {
            older = i == keptItems ? cluster.Storage.Copy() : older;
            Assert.True(await EnqueueAsync(ids[i]));
        }

        await cluster.SettleAsync();
        cluster.Storage.GoBackTo(older);
        if (failsMeanwhile)
        {
            cluster.Storage.Break((operation, _) => operation == StorageOperation.Read ? StorageFault.FailsBefore : StorageFault.None);
            Assert.False(await EnqueueAsync(ids[10]));
            cluster.Storage.Break(null);
        }

        Assert.True(await EnqueueAsync(ids[10]));

        var next = new Worker();
        await using var restarted = await ThrottleCluster.StartAsync(new() { Silos = 1, Rules = [Mail], Processor = next, Storage = cluster.Storage.Copy() });
        await restarted.DeliverAsync(next, "1", id: "10");
        Assert.Equal(ids, next.Of("1"));
        Assert.True(log.Contains("Storage has lost writes: its work"));
        Assert.False(log.Contains("Another activation has changed the stored work"));

        async Task<bool> EnqueueAsync(string id) => (await cluster.Queues.EnqueueAsync("mail", "1", new(id, new byte[payloadBytes]))).IsAccepted;
    }
}
