using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>Knows which work the queues have accepted, and checks that it is delivered in order and not too fast, or is listed as a dead letter.</summary>
/// <param name="rule">The rule of the queues.</param>
/// <param name="cluster">The cluster, which knows the deliveries.</param>
/// <param name="mayLose">Whether silos end with work that is only in their memory.</param>
internal sealed class WorkWatch(Rule rule, Cluster cluster, bool mayLose)
{
    // A delivery begins when its turn is in storage. Each write takes up to a millisecond.
    private const long LongestWrite = 2 * TimeSpan.TicksPerMillisecond;

    // Concurrent deliveries may catch up on so much time, if their interval is shorter.
    private const long LongestCatchUp = 25 * TimeSpan.TicksPerMillisecond;

    /// <summary>The time that a cluster needs to agree on its members after a fault.</summary>
    public const long Aftermath = 15 * TimeSpan.TicksPerSecond;

    private readonly List<(Enqueue Work, long SentAt, long AnsweredAt)> _accepted = [];
    private readonly List<Enqueue> _open = [];
    private readonly List<DeadLetter> _dead = [];

    /// <summary>Whether the receiver has recovered, and all dead letters were retried afterwards.</summary>
    public bool MustEndEmpty { get; set; }

    private Attempt[] Deliveries => field ??= [.. cluster.Deliveries.Where(delivery => delivery.Rule == rule.Id)];

    private AppliedLimit[] Limits => field ??= [.. cluster.Limits.Of(rule.Id)];

    /// <summary>Hands over work.</summary>
    public async Task EnqueueAsync(Run run, Enqueue work)
    {
        _open.Add(work);
        var sentAt = cluster.Timeline.Now;
        var accepted = await run.RepeatAsync<object>(work.Caller, $"{work}", async node =>
            await node.Get<IWorkQueues>().EnqueueAsync(rule.Id, work.Key, new($"{work.Number}", new byte[work.Bytes])) is { Status: not WorkAnswerStatus.Failed } answer
                ? answer.IsAccepted
                : null);
        _open.Remove(work);
        if (accepted is true)
        {
            _accepted.Add((work, sentAt, cluster.Timeline.Now));
        }
    }

    /// <summary>Asks for the dead letters, as an operator would.</summary>
    public async Task ListDeadLettersAsync(Node node)
    {
        await foreach (var letter in node.Get<IWorkQueues>().ListDeadLettersAsync(rule.Id))
        {
            _dead.Add(letter);
        }
    }

    /// <summary>Returns the broken promises.</summary>
    public IEnumerable<string> Judge()
    {
        var violations = _open.Select(work => $"{work}, and never gets an answer");
        foreach (var queue in Deliveries.GroupBy(delivery => delivery.Key))
        {
            violations = violations.Concat(TooFast(queue.Key, [.. queue])).Concat(Together(queue.Key, [.. queue])).Concat(InAPause([.. queue]));
        }

        violations = violations.Concat(WronglyListed()).Concat(ListedButDone()).Concat(new DeliveryWatch(rule, cluster).Judge());
        return violations.Concat(mayLose && !rule.IsPersisted() ? [] : Lost()).Concat(OutOfOrder()).Concat(GivenUpEarly());
    }

    private IEnumerable<string> Lost() => _accepted
        .Where(accepted => rule.IsPersisted() || !cluster.Losses.Exists(loss => accepted.SentAt <= loss.At))
        .Where(accepted => !Array.Exists(Deliveries, delivery => delivery.IsDone && IsOf(delivery, accepted.Work)))
        .Where(accepted => !_dead.Exists(dead => dead.Key == accepted.Work.Key && dead.Item.Id == $"{accepted.Work.Number}"))
        .Select(accepted => $"{accepted.Work}, the queue accepts it, and it is neither done nor a dead letter");

    private IEnumerable<string> WronglyListed()
    {
        foreach (var letter in _dead.CountBy(dead => $"The work {dead.Item.Id} of '{dead.Key}'"))
        {
            if (MustEndEmpty)
            {
                yield return $"{letter.Key} is still a dead letter after a retry of all";
            }
            else if (letter.Value > 1)
            {
                yield return $"{letter.Key} is listed {letter.Value} times";
            }
        }
    }

    /// <summary>Without a max-age, only a failed attempt makes a dead letter. A silo that has ended may have lost a result.</summary>
    private IEnumerable<string> ListedButDone() =>
        from dead in _dead
        let last = Array.FindLast(Deliveries, delivery => delivery.Key == dead.Key && delivery.Id == dead.Item.Id)
        where rule.Limit is QueueSpec { MaxAgeTicks: null } && last is { IsDone: true, Silo.IsAlive: true }
        select $"The work {dead.Item.Id} of '{dead.Key}' is done, and still a dead letter";

    /// <summary>A dead letter was refused for good, has had all its attempts, or has reached a max-age that its rule had.</summary>
    private IEnumerable<string> GivenUpEarly() =>
        from dead in _dead
        let attempts = Array.FindAll(Deliveries, delivery => delivery.Key == dead.Key && delivery.Id == dead.Item.Id)
        where attempts.Length < rule.Deliver!.Attempts && !Array.Exists(attempts, attempt => attempt.Result?.Kind == WorkResultKind.Failed)
            && !Array.Exists(Limits, limit => ((QueueSpec)limit.Limit).MaxAgeTicks <= dead.Item.FailedAt - dead.Item.EnqueuedAt)
        select $"The work {dead.Item.Id} of '{dead.Key}' is a dead letter after {attempts.Length} attempts: {dead.Item.LastError}";

    /// <summary>An item waits as long as its receiver has asked. Only a fault can keep the pause from reaching storage or the next silo.</summary>
    private IEnumerable<string> InAPause(Attempt[] deliveries) =>
        from pair in deliveries.Zip(deliveries.Skip(1))
        let end = pair.First.To
        where pair.First.Id == pair.Second.Id && end is not null && pair.First.Result?.RetryAfter.Ticks > Tolerance.Of(cluster, end.Value, pair.Second.From)
            && !cluster.Troubles.Exists(trouble => trouble.From <= pair.Second.From && end <= trouble.To + Aftermath)
        select $"The work {pair.First.Id} of '{pair.First.Key}' is tried again at {Run.Seconds(pair.Second.From)}, in a pause of {pair.First.Result!.Value.RetryAfter}";

    /// <summary>
    /// Work that was accepted before other work was sent must also be delivered before it. A silo that does not know yet that the others have declared
    /// it dead may go on with a queue that only its memory has. There is no order between that queue and its successor.
    /// </summary>
    private IEnumerable<string> OutOfOrder()
    {
        var begun = _accepted
            .Select(accepted => (accepted.Work, accepted.SentAt, accepted.AnsweredAt, Delivery: Array.Find(Deliveries, delivery => IsOf(delivery, accepted.Work))))
            .Where(work => work.Delivery is not null).ToArray();
        return from early in begun
               from late in begun
               where early.Work.Key == late.Work.Key && early.AnsweredAt < late.SentAt && early.Delivery!.From > late.Delivery!.From
                   && (rule.IsPersisted() || !AreOfTwoOwners(early.Delivery, late.Delivery))
                   && (rule.IsPersisted() || !MayBeLostAndAddedAgain(early.Work.Key, early.SentAt, early.AnsweredAt, early.Delivery.From))
               select $"The work {late.Work.Number} of '{late.Work.Key}' is delivered at {Run.Seconds(late.Delivery!.From)}, before the earlier work {early.Work.Number}";
    }

    private IEnumerable<string> TooFast(string key, Attempt[] deliveries)
    {
        var slowest = Limits.Max(limit => ((QueueSpec)limit.Limit).IntervalTicks);
        for (var first = 0; first < deliveries.Length; first++)
        {
            for (var last = first + 1; last < deliveries.Length; last++)
            {
                var (from, to) = (deliveries[first].From, deliveries[last].From);
                var isAhead = last - first > (to - from) / slowest;
                if (isAhead && last - first + 1 > MostIn(from, to))
                {
                    yield return $"{last - first + 1} deliveries for '{key}' begin from {Run.Seconds(from)} to {Run.Seconds(to)}, and at most {MostIn(from, to)} may";
                    yield break;
                }
            }
        }
    }

    /// <summary>
    /// Returns the most deliveries that may begin in an interval. Slow storage delays one of them. A silo that does not know yet that the others have
    /// declared it dead may go on beside its successor. The fastest drain counts that any silo had in the interval, and each edit can add a turn.
    /// </summary>
    private long MostIn(long from, long to)
    {
        var limits = Limits.Where(limit => limit.From <= to && limit.To >= from).Select(limit => (QueueSpec)limit.Limit).Distinct().ToArray();
        var interval = limits.Min(limit => limit.IntervalTicks);
        var wasSlow = cluster.Disk.WasSlow || cluster.Disk.TimeOuts.Exists(at => at <= from && from <= at + LongestWrite);
        var catchUp = interval < LongestCatchUp && ConcurrencyIn(from, to) > 1 ? LongestCatchUp : 0;
        return 1 + limits.Length + (rule.IsPersisted() && wasSlow ? 1 : 0)
            + ((Tolerance.Of(cluster, from, to) + catchUp + (rule.IsPersisted() ? LongestWrite : 0)) / interval)
            + cluster.Splits.Sum(split => TurnsIn(Math.Max(from, split.From), Math.Min(to, split.Silo.EndedAt ?? to), interval));
    }

    /// <summary>The second owner has the bound of any owner, because it, too, may use a slot late.</summary>
    private static long TurnsIn(long from, long to, long interval) => from > to ? 0 : 2 + ((to - from) / interval);

    private IEnumerable<string> Together(string key, Attempt[] deliveries)
    {
        var running = new List<Attempt>();
        foreach (var next in deliveries)
        {
            running.RemoveAll(attempt => (attempt.To ?? attempt.Silo.EndedAt) <= next.From);
            running.Add(next);
            running.RemoveAll(attempt => IsSplit(attempt.Silo, next.From));
            var ids = running.ConvertAll(attempt => attempt.Id);
            var hasTwin = ids.Distinct(StringComparer.Ordinal).Count() < ids.Count;
            if (hasTwin || (ids.Count > 1 && ids.Count > ConcurrencyIn(running[0].From - LongestWrite, next.From)))
            {
                yield return $"The items {string.Join(", ", ids)} of '{key}' are delivered together at {Run.Seconds(next.From)}";
            }
        }
    }

    private int ConcurrencyIn(long from, long to) =>
        Limits.Where(limit => limit.From <= to && limit.To >= from).Max(limit => limit.Deliver.Concurrency);

    /// <summary>Work that was sent twice can be lost with the memory of its queue's silo, and join the next queue by its late first message.</summary>
    private bool MayBeLostAndAddedAgain(string key, long sentAt, long answeredAt, long deliveredAt) =>
        answeredAt - sentAt >= TimeSpan.TicksPerSecond && LossesOf(BucketGrainKey.Of(rule.Id, key)).Any(at => answeredAt <= at && at <= deliveredAt);

    /// <summary>Returns when a queue was lost: in a crash of its silo, or when the others declared that silo dead.</summary>
    private IEnumerable<long> LossesOf(string grainKey) =>
        cluster.CrashedBuckets.Where(lost => lost.GrainKey == grainKey).Select(lost => lost.At)
            .Concat(cluster.Splits.Where(split => split.Silo.Received.Contains(grainKey)).Select(split => split.From));

    private bool AreOfTwoOwners(Attempt first, Attempt second) =>
        first.Silo != second.Silo && (IsSplit(first.Silo, first.From) || IsSplit(second.Silo, second.From));

    private bool IsSplit(Silo silo, long at) => cluster.Splits.Exists(split => split.Silo == silo && split.From <= at);

    private static bool IsOf(Attempt delivery, Enqueue work) => delivery.Key == work.Key && delivery.Id == $"{work.Number}";
}
