using Throttle.Tests.Cluster.Harness;

namespace Throttle.Tests.Cluster.Queues;

/// <summary>Follows the timers until a worker gets work, without a call that could wake a queue.</summary>
internal static class Deliveries
{
    /// <summary>Is shorter than the delay of a flush or an expiry, whose timers are set even during a delivery.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);

    /// <summary>Returns once the delivery of an item has begun.</summary>
    public static Task DeliverAsync(this ThrottleCluster cluster, Worker worker, string key, string id) =>
        cluster.FollowTimersAsync(
            LongestPause, worker.Begun, () => worker.Of(key).Contains(id), $"{id} of {key} is delivered");

    /// <summary>Returns once exactly this many deliveries of a key have begun.</summary>
    public static async Task DeliverAsync(this ThrottleCluster cluster, Worker worker, string key, int count)
    {
        await cluster.FollowTimersAsync(
            LongestPause, worker.Begun, () => worker.Of(key).Count >= count, $"{count} deliveries of {key}");
        Assert.Equal(count, worker.Of(key).Count);
    }
}
