using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Queues;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Checks the deliveries of a rule after a run: pauses, repeats, and the rule that they count against.</summary>
internal sealed class DeliveryWatch(Rule rule, Cluster cluster)
{
    // Without a fault, a delivery begins so soon after its queue has decided on it. A few writes and messages lie between.
    private const long LongestStart = 10 * TimeSpan.TicksPerMillisecond;

    private readonly Attempt[] _deliveries = [.. cluster.Deliveries.Where(delivery => delivery.Rule == rule.Id)];
    private readonly AppliedLimit[] _limits = [.. cluster.Limits.Of(rule.Id)];

    /// <summary>Returns the broken promises.</summary>
    public IEnumerable<string> Judge() => [.. WhilePaused(), .. InAPauseOfTheKey(), .. RepeatedTooOften(), .. BeyondTheOtherRule()];

    /// <summary>A silo that knows of <c>paused</c> begins only those deliveries on which it had decided before.</summary>
    private IEnumerable<string> WhilePaused() =>
        from pause in _limits
        where pause.Deliver.Paused
        from delivery in _deliveries
        where delivery.Silo == pause.Silo && pause.From + LongestStart < delivery.From && delivery.From < pause.To
        group delivery by (pause, delivery.Key) into late
        let first = late.First()
        where !IsTroubled(late.Key.pause.From, first.From) || late.Count() > MostTogetherOn(first.Silo)
        select $"The work {first.Id} of '{first.Key}' begins at {Run.Seconds(first.From)}, while its rule is paused";

    /// <summary>A receiver's pause holds back all items of the key. Under a max-age, it can end early with its item.</summary>
    private IEnumerable<string> InAPauseOfTheKey() =>
        from refused in _deliveries
        where rule.Limit is QueueSpec { MaxAgeTicks: null } && refused.Result?.RetryAfter > TimeSpan.Zero
        let end = refused.To!.Value
        let next = Array.Find(_deliveries, next => next.Key == refused.Key && next.From > end + LongestStart)
        where next is not null && refused.Result!.Value.RetryAfter.Ticks > Tolerance.Of(cluster, end, next.From)
        where !IsTroubled(end, next.From)
        select $"The work {next.Id} of '{next.Key}' begins at {Run.Seconds(next.From)}, in the pause after the work {refused.Id}";

    /// <summary>Work that was done or under way comes again only if its silo could not store the result, and only so many items.</summary>
    private IEnumerable<string> RepeatedTooOften() =>
        from item in _deliveries.GroupBy(delivery => (delivery.Key, delivery.Id))
        from repeated in item.SkipLast(1)
        where repeated.IsDone || repeated.Result is null
        where rule.IsPersisted() || !(HasLostItsIds(repeated, item.Last().From) || WasCrowdedOut(repeated, item.Last().From))
        group repeated by (repeated.Key, repeated.Silo) into repeats
        let most = repeats.Key.Silo.IsAlive && !repeats.All(MeetsASecondOwner) ? 0 : MostTogetherOn(repeats.Key.Silo)
        where repeats.Count() > most
        let items = string.Join(", ", repeats.Select(attempt => $"{attempt.Id} at {Run.Seconds(attempt.From)}"))
        select $"{repeats.Key.Silo} delivers {items} of '{repeats.Key.Key}'. These come again, and at most {most} may";

    /// <summary>A queue in memory ends with its silo. An enqueue that was sent twice then counts as new work.</summary>
    private bool HasLostItsIds(Attempt first, long againAt)
    {
        var queue = BucketGrainKey.Of(rule.Id, first.Key);
        return cluster.CrashedBuckets.Any(lost => lost.GrainKey == queue && first.From <= lost.At && lost.At <= againAt)
            || cluster.Splits.Exists(split => split.Silo == first.Silo && split.From <= againAt);
    }

    /// <summary>A queue in memory can forget its ids once newer queues take a quarter of its silo's memory for work.</summary>
    private bool WasCrowdedOut(Attempt first, long againAt)
    {
        var since = cluster.Deliveries.Where(other => other.Silo == first.Silo && first.From <= other.To && other.To <= againAt);
        var queues = since.DistinctBy(other => (other.Rule, other.Key)).Count();
        return first.IsDone && queues * QueueMemory.QueueOverhead >= cluster.MaxQueuedBytes / 4;
    }

    /// <summary>A write of a silo that was declared dead ends the activation of its successor, as a crash would.</summary>
    private bool MeetsASecondOwner(Attempt attempt) => cluster.Splits.Exists(
        split => split.From <= attempt.To && attempt.From <= (split.Silo.EndedAt ?? long.MaxValue)
            && split.Silo.Received.Contains(BucketGrainKey.Of(rule.Id, attempt.Key)));

    private IEnumerable<string> BeyondTheOtherRule()
    {
        if (rule.Deliver!.CountsAgainst is not { } id)
        {
            return [];
        }

        var other = cluster.FirstRules.Rules.First(each => each.Id == id);
        var queues = _deliveries.GroupBy(delivery => (delivery.Key, delivery.Silo));
        var excess = new Bound(other, cluster).Check("", [.. queues.SelectMany(queue => PermitsOf([.. queue]))]);
        return excess is null ? [] : [$"The deliveries of '{rule.Id}' exceed '{id}': {excess}"];
    }

    /// <summary>A fault can delay the deliveries that have their permits, but a queue holds no more permits than its concurrency.</summary>
    private IEnumerable<Admission> PermitsOf(Attempt[] queue)
    {
        var held = MostTogetherOn(queue[0].Silo);
        for (var i = 0; i < queue.Length; i++)
        {
            var start = queue[i].From;
            var earliest = i < held ? 0 : queue[i - held].From;
            var askedAt = IsTroubled(start, start) ? earliest : start;
            yield return new(askedAt - LongestStart, start, 1);
        }
    }

    private int MostTogetherOn(Silo silo) => _limits.Where(limit => limit.Silo == silo).Max(limit => limit.Deliver.Concurrency);

    private bool IsTroubled(long from, long to) =>
        cluster.Troubles.Exists(trouble => trouble.From <= to && from <= trouble.To + WorkWatch.Aftermath);
}
