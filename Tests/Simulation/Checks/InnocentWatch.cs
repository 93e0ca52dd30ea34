using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Checks the lower bound: a bucket refuses a client below its limit only if it fails closed, and its shard was lost.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="firstFault">The instant of the first fault other than a stop.</param>
internal sealed class InnocentWatch(Cluster cluster, long firstFault)
{
    private readonly HashSet<string> _keysBeforeFaults = new(StringComparer.Ordinal);

    // The instant by which the last call of a key has reached its bucket. A call without an answer may still be on its way.
    private readonly Dictionary<(string Rule, string Key), long> _arrivedBy = [];

    public List<string> Violations { get; } = [];

    public async Task WatchAsync(AskInnocently ask, Task<Reply> asking)
    {
        var bucket = (ask.Rule.Id, ask.Key);
        var isTooSoon = HasNoBurst(ask) && _arrivedBy.TryGetValue(bucket, out var last) && last > ask.At - InnocentClients.LongestInterval;
        _arrivedBy[bucket] = long.MaxValue;
        var reply = await asking;
        if (reply.Error is null)
        {
            _arrivedBy[bucket] = cluster.Timeline.Now;
        }

        if (reply.IsGranted && cluster.Timeline.Now < firstFault && !ask.Rule.IsPersisted())
        {
            _keysBeforeFaults.Add(ask.Key);
        }

        // A caller with an inline limit gets the failure, and decides by itself.
        var isExcused = reply.Error is null ? IsPresumed(ask) || IsChargedTwice(ask) || isTooSoon : ask.IsInline || ask.Rule.OnError == OnError.Deny;
        if (!reply.IsAllowed && !isExcused)
        {
            Violations.Add($"{ask} at {Run.Seconds(ask.At)}, and is refused: {reply}");
        }
    }

    private static bool HasNoBurst(AskInnocently ask) => ask.Rule.Limit is SpacingSpec or QueueSpec;

    private bool IsPresumed(AskInnocently ask)
    {
        if (ask.Rule is not ({ OnError: OnError.Deny } or { Limit: SpacingSpec }))
        {
            return false;
        }

        var now = cluster.Timeline.Now;
        var isLost = cluster.Losses.Exists(loss => loss.Hits(ask.Rule.Id, ask.Key, 0, now));

        // Here, a shard opens with its first key. Before that, a stop whose goodbye was lost cannot be told from a crash that has hit the shard.
        return isLost || (now >= firstFault && !_keysBeforeFaults.Contains(ask.Key));
    }

    /// <summary>A call whose answer was lost is sent again. Under a limit without a burst, its own first copy then refuses it.</summary>
    private bool IsChargedTwice(AskInnocently ask) => HasNoBurst(ask) && cluster.Ends.Any(end => end >= ask.At && end <= cluster.Timeline.Now);
}
