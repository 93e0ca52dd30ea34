using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Checks;

/// <summary>The most permits that a rule may grant in an interval, as the documents promise.</summary>
internal sealed class Bound
{
    // A silo that is cut off learns so soon that the others have declared it dead.
    private const long LongestSplit = 3 * TimeSpan.TicksPerSecond;

    // Clients may use permits for so long that they took ahead before a change of the rule.
    private const long LongestUse = TimeSpan.TicksPerSecond / 5;

    // In good order, a region knows so soon what another one has granted.
    private const long LongestReport = TimeSpan.TicksPerSecond / 2;

    // After a fault, a region may wait so long before it tries again.
    private const long LongestRetry = 30 * TimeSpan.TicksPerSecond;

    private readonly Rule _rule;
    private readonly Cluster _cluster;
    private readonly (Numbers Numbers, long From, long To)[] _limits;
    private readonly Numbers _least;

    /// <param name="rule">The rule.</param>
    /// <param name="cluster">The cluster, which knows the events that add something.</param>
    public Bound(Rule rule, Cluster cluster)
    {
        (_rule, _cluster) = (rule, cluster);

        // Silos hear of an edit at different times, so only the versions show the order of the edits.
        _limits = [.. cluster.Limits.Of(rule.Id).DefaultIfEmpty(new(rule.Limit, 0, 0, long.MaxValue)).OrderBy(limit => limit.Version)
            .Select(limit => (Numbers.Of(limit.Limit), limit.From, limit.To))];
        _least = _limits.Select(limit => limit.Numbers).Aggregate((a, b) => a.Or(b, Math.Min));
    }

    /// <summary>Looks for an interval with too many permits. Only those count that were certainly granted within it.</summary>
    /// <returns>The interval in words, or null.</returns>
    public string? Check(string key, List<Admission> admissions)
    {
        var byEnd = admissions.Where(a => !IsForgottenReservation(key, a)).OrderBy(a => a.AnsweredAt).ToArray();
        foreach (var begin in admissions.Select(a => a.SentAt).Distinct().Order())
        {
            long granted = 0;
            foreach (var admission in byEnd.Where(a => a.SentAt >= begin))
            {
                granted += admission.Permits;
                if (granted > _least.MostIn(admission.AnsweredAt - begin) && granted > MostIn(key, begin, admission.AnsweredAt))
                {
                    return $"{granted} permits from {Run.Seconds(begin)} to {Run.Seconds(admission.AnsweredAt)}, at most {MostIn(key, begin, admission.AnsweredAt)} are allowed";
                }
            }
        }

        return null;
    }

    /// <summary>
    /// Whether a caller waited while a crash ended its bucket. A bucket in memory then forgets the reservation, which comes on top of the bound.
    /// </summary>
    private bool IsForgottenReservation(string key, Admission admission) =>
        admission.MayHaveWaited
        && !_rule.IsPersisted()
        && _cluster.CrashedBuckets.Exists(lost =>
            lost.At > admission.SentAt && lost.At < admission.AnsweredAt && lost.GrainKey == BucketGrainKey.Of(_rule.BucketsId, key));

    /// <summary>Returns the most permits in an interval, with what the events in it may add.</summary>
    private Int128 MostIn(string key, long begin, long end)
    {
        // If the numbers change, a bucket may first grant what the old ones allow, and then as fast as the new ones.
        // While no silo runs, only other regions grant, and they keep the first rules.
        var applied = _limits.Where(limit => limit.From <= end && limit.To >= begin - LongestUse).Select(limit => limit.Numbers).ToArray();
        var numbers = applied.DefaultIfEmpty(Numbers.Of(_rule.Limit)).Aggregate((a, b) => a.Or(b, Math.Max));
        var most = numbers.MostIn(Tolerance.Of(_cluster, begin, end)) + AddedByRegrowth(applied, numbers.Burst);
        if (_rule.OnError == OnError.Allow && !_rule.IsPersisted())
        {
            // The bucket of a lost shard starts full.
            most += numbers.Burst * _cluster.Losses.Count(loss => loss.Hits(_rule.Id, key, begin - LongestUse, end));
        }

        foreach (var split in _cluster.Splits.Where(split => split.IsUnnoticed && !_rule.IsPersisted()))
        {
            // The bucket refills twice: on the silo that was declared dead, until it learns of that, and on another one, where it began empty. If the
            // silo stood still, its bucket may also be as full as it was before. A blind silo has the time to fill it.
            var together = Math.Min(end, split.Silo.EndedAt ?? end) - Math.Max(begin, split.From);
            most += together < 0 ? 0 : numbers.RefilledIn(split.IsBlind ? together : Math.Min(together, LongestSplit))
                + (split.WasPaused || split.IsBlind ? numbers.Burst : 0);
        }

        return _rule.AcrossRegions ? most + AddedByRegions(numbers, begin, end) : most;
    }

    /// <summary>
    /// A bucket that is full under a shrunk capacity may be forgotten, and start full when the capacity has grown again. It then gets back what the
    /// smaller capacity had cut off.
    /// </summary>
    private long AddedByRegrowth(Numbers[] applied, long largest)
    {
        // Each capacity counts as far as it has grown. The first one, and all growth without an earlier cut, is part of the largest burst.
        var started = applied.Select((numbers, i) => Math.Max(0, numbers.Burst - (i == 0 ? 0 : applied[i - 1].Burst))).Sum();
        return _rule.Limit is TokenBucketSpec or GcraSpec && _cluster.Limits.IsFromRules(_rule.Id) ? Math.Max(0, started - largest) : 0;
    }

    /// <summary>Each other region grants as much until it knows of the grants. A process that ends may forget once what it knew.</summary>
    private Int128 AddedByRegions(Numbers numbers, long begin, long end)
    {
        long apart = LongestReport;
        foreach (var (from, to) in _cluster.Troubles)
        {
            apart += Math.Max(0, Math.Min(end, to + LongestRetry) - Math.Max(begin, from));
        }

        var ends = _cluster.Ends.Count(at => at >= begin && at <= end);
        return _cluster.Regions.Length * ((1 + ends) * numbers.MostIn(LongestReport) + numbers.RefilledIn(Math.Min(apart, end - begin)));
    }
}
