using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>
/// Checks the lower bound: a bucket refuses a client below its limit only if it fails closed, and its shard was just lost.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="firstFault">The instant of the first fault other than a stop.</param>
internal sealed class InnocentWatch(Cluster cluster, long firstFault)
{
    // The instant at which the last request of each bucket has ended for its caller.
    private readonly Dictionary<string, long> _endedAt = new(StringComparer.Ordinal);

    // A call can also reach its bucket after its caller has given up.
    private readonly List<(string Bucket, long SentAt, long RunAt)> _runs = [];

    public List<string> Violations { get; } = [];

    public void NoteRun(GrainCall call)
    {
        var bucket = $"{call.Target.Key}";
        if (call.Method == nameof(ITokenBucketGrain.AcquireAsync) && _endedAt.ContainsKey(bucket))
        {
            _runs.Add((bucket, call.SentAt, cluster.Timeline.Now));
        }
    }

    public async Task WatchAsync(AskInnocently ask, Task<Reply> asking)
    {
        var bucket = BucketGrainKey.Of(ask.Rule.Id, ask.Key);
        var previousEnd = _endedAt.GetValueOrDefault(bucket, long.MinValue);
        _endedAt[bucket] = long.MaxValue;
        var reply = await asking;
        _endedAt[bucket] = cluster.Timeline.Now;

        // A caller with an inline limit gets the failure, and decides by itself.
        var isExcused = reply.Error is null
            ? IsPresumed(ask) || IsChargedTwice(ask) || IsTooSoon(ask, bucket, previousEnd)
            : ask.IsInline || ask.Rule.OnError == OnError.Deny;
        if (!reply.IsAllowed && !isExcused)
        {
            Violations.Add($"{ask} at {Run.Seconds(ask.At)}, and is refused: {reply}");
        }
    }

    private static bool HasNoBurst(AskInnocently ask) => ask.Rule.Limit is SpacingSpec or QueueSpec;

    /// <summary>Whether the client's previous request was so late that this one follows it within the limit's interval.</summary>
    private bool IsTooSoon(AskInnocently ask, string bucket, long previousEnd)
    {
        var since = ask.At - InnocentClients.LongestInterval;
        var hasRunLate = _runs.Exists(run => run.Bucket == bucket && run.SentAt < ask.At && run.RunAt > since);
        return HasNoBurst(ask) && (previousEnd > since || hasRunLate);
    }

    private bool IsPresumed(AskInnocently ask)
    {
        if (ask.Rule is not ({ OnError: OnError.Deny } or { Limit: SpacingSpec }))
        {
            return false;
        }

        // Here, a shard opens with its first key.
        // Before that, a stop whose goodbye was lost cannot be told from a crash that has hit the shard.
        var doubtful = cluster.Stops.Where(_ => cluster.Timeline.Now >= firstFault);
        return cluster.Losses.Concat(doubtful).Any(loss => loss.MayHaveHad(ask.Rule.Id, ask.Key) && MayLast(loss, ask));
    }

    /// <summary>A presumption lasts for one refill, by the time of the silo that has noticed the death last.</summary>
    private bool MayLast(Loss loss, AskInnocently ask)
    {
        var noticedAt = loss.Silo.DeathsNoticedAt.DefaultIfEmpty(ask.At).Max();
        var timeBehind = (2 * cluster.MostClockOffset) + cluster.Freezes.Sum(freeze => freeze.For);

        // A loss travels as its age, so a late message dates it later.
        return ask.At <= noticedAt + cluster.Network.LongestDelay + ask.Rule.Limit.RefillTicks + timeBehind;
    }

    /// <summary>A call whose answer was lost is sent again. Under a limit without a burst, its own first copy then refuses it.</summary>
    private bool IsChargedTwice(AskInnocently ask) =>
        HasNoBurst(ask) && cluster.Ends.Any(end => end >= ask.At && end <= cluster.Timeline.Now);
}
