using Throttle.Client;
using Throttle.Core.Rules;
using static Throttle.Tests.Cluster.Guest.ApplicationCluster;

namespace Throttle.Tests.Cluster.Guest;

/// <summary>Orleans ends activations of its own accord, under memory pressure and to rebalance.</summary>
public sealed class SheddingTests
{
    private static readonly string[] Users = [.. Enumerable.Range(0, 10).Select(user => $"{user}")];
    private static readonly string[] Ids = ["a", "b", "c", "d"];

    [Theory]
    [InlineData(DeactivationReasonCode.HighMemoryPressure, false)]
    [InlineData(DeactivationReasonCode.HighMemoryPressure, true)]
    [InlineData(DeactivationReasonCode.Migrating, false)]
    public async Task MemoryQueues_ThatOrleansEnds_KeepTheirWorkPaceAndIds(DeactivationReasonCode reason, bool hasSecondHost)
    {
        await using var app = new ApplicationCluster(LimitBy.Queue("mail", 10, "1/s", "user") with { Durability = Durability.Memory });
        var grains = GrainsOf(await app.StartAsync(app.AddThrottle));
        var queues = Array.ConvertAll(Users, user => grains.GetLeakyBucket("mail", user));
        foreach (var id in Ids)
        {
            await Task.WhenAll(queues.Select(queue => queue.EnqueueAsync(id, "").AsTask()));
        }

        await app.StartAsync(hasSecondHost ? app.AddThrottle : null);
        foreach (var queue in queues.Concat(queues))
        {
            await Eventually.IsTrueAsync(async () => (await queue.InspectQueueAsync()).Length < 4, "the first item has left");
            Assert.Equal(3, (await queue.InspectQueueAsync()).Length);
            await queue.EnqueueAsync("a", "");
            await app.DeactivateAsync(queue, reason);
        }

        Assert.All(Users, user => Assert.Single(app.Worker.Of(user)));
        await Eventually.IsTrueAsync(
            () =>
            {
                app.Time.Advance(TimeSpan.FromMilliseconds(100));
                return Array.TrueForAll(Users, user => app.Worker.Of(user).Any(item => item.StartsWith('d')));
            },
            "all work is delivered without a call");
        Assert.All(Users, user => Assert.Equal(Ids, app.Worker.Of(user).Select(item => item[..1])));
    }
}
