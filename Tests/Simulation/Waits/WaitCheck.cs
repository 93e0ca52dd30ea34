using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>Checks a story by the instants at which its callers have gone. It does not look at any bucket.</summary>
/// <param name="story">The story, after its run.</param>
/// <param name="start">The instant of its start, in ticks.</param>
internal sealed class WaitCheck(WaitStory story, long start)
{
    /// <returns>The broken promise; null if there is none.</returns>
    public string? FindViolation() =>
        story.Rules.Select(FindExcess).Concat([FindHeldUp(), FindOverdue(), FindSlowBatch()]).FirstOrDefault(text => text is not null);

    /// <summary>Whether a rule counts a caller that has gone. Only the answer can tell who has paid for an overflow.</summary>
    private static bool Counts(Rule rule, Caller caller)
    {
        var isAsked = caller.Request.Rule is { } named ? named == rule.Id : !rule.OnlyByName;
        var payer = caller.Decision!.PaidBy;
        return payer == rule.Id || (isAsked && (payer is null || rule.Overflow is null));
    }

    /// <summary>Counts a caller at its granted instant, if it may be as late as it is.</summary>
    private static Caller AsCounted(Rule rule, Caller caller)
    {
        if (caller.Lateness == AllowedLateness.None || rule.Limit is ConcurrencySpec)
        {
            return caller;
        }

        var granted = caller.Decision!.Rules.First(answer => answer.Rule.Id == rule.Id).Limiter.Grant.ValidAt;
        var tolerance = Int128.Max(100 * TimeSpan.TicksPerMillisecond, rule.Limit.Quota.WindowTicks / 10);
        var isInTime = caller.Lateness == AllowedLateness.Any || caller.WentAt - granted <= tolerance;
        return isInTime ? caller with { WentAt = granted } : caller;
    }

    /// <summary>Returns the most permits in an interval with both ends, by the table of guarantees.</summary>
    private static long MostIn(LimiterSpec limit, long ticks) => limit switch
    {
        TokenBucketSpec bucket => bucket.Bandwidths[0].Capacity + bucket.Debt + Refill(bucket.Bandwidths[0].Refill, ticks),
        GcraSpec gcra => gcra.Burst + Refill(gcra.Rate, ticks),
        LeakyBucketSpec leaky => leaky.Capacity + Refill(leaky.Leak, ticks),
        FairShareSpec shared => shared.Burst + Refill(shared.Rate, ticks),
        QueueSpec queue => 1 + Refill(queue.Drain, ticks),
        SpacingSpec spacing => 1 + (ticks / spacing.IntervalTicks),
        SlidingLogSpec log => log.Limit * (1 + (ticks / log.WindowTicks)),
        CreditsSpec credits => credits.Initial,
        _ => limit.Quota.Permits * (2 + (ticks / (long)limit.Quota.WindowTicks)),
    };

    private static long Refill(Rate rate, long ticks) => ticks * rate.Permits / rate.PeriodTicks;

    private string? FindExcess(Rule rule)
    {
        var gone = story.Callers.Where(caller => caller.WentAt is not null && Counts(rule, caller))
            .Select(caller => AsCounted(rule, caller))
            .OrderBy(caller => caller.WentAt);
        foreach (var bucket in gone.GroupBy(caller => rule.KeyOf(caller.Request.Attributes)))
        {
            Caller[] callers = [.. bucket];
            for (var first = 0; first < callers.Length; first++)
            {
                if (FindExcess(rule.Limit, callers, first) is { } excess)
                {
                    return $"'{rule.Id}/{bucket.Key}' lets {excess}.";
                }
            }
        }

        return null;
    }

    private string? FindExcess(LimiterSpec limit, Caller[] callers, int first)
    {
        var from = callers[first].WentAt!.Value;
        if (limit is ConcurrencySpec concurrency)
        {
            var working = callers.Where(caller => caller.WentAt <= from && from < caller.WentAt + caller.Works.Ticks);
            var held = working.Sum(caller => caller.Request.Cost);
            return held > concurrency.Limit ? $"{held} work at {Seconds(from)} s" : null;
        }

        long permits = 0;
        foreach (var caller in callers[first..])
        {
            var to = caller.WentAt!.Value;
            permits += caller.Request.Cost;
            var most = IsOneWindow(limit, from - story.Slack, to) ? limit.Quota.Permits : MostIn(limit, to - from + story.Slack);
            if (permits > most)
            {
                return $"{permits} go from {Seconds(from)} s to {Seconds(to)} s, but allows {most}";
            }
        }

        return null;
    }

    private static bool IsOneWindow(LimiterSpec limit, long from, long to)
    {
        if (limit is not (FixedWindowSpec { Anchor: WindowAnchor.Epoch } or SlidingWindowSpec))
        {
            return false;
        }

        var window = (long)limit.Quota.WindowTicks;
        return (from - DateTime.UnixEpoch.Ticks) / window == (to - DateTime.UnixEpoch.Ticks) / window;
    }

    private string? FindHeldUp()
    {
        var late = Array.Find(story.Callers, caller => caller.IsInnocent && !(caller.WentAt <= start + caller.At.Ticks + story.Slack));
        return late is null ? null : $"The caller of {late.At.TotalSeconds} s is held up by another key: {late.Decision}.";
    }

    /// <summary>A restart delays answers. Otherwise a caller learns its fate by the end of its wait.</summary>
    private string? FindOverdue()
    {
        var slack = story.Slack + TimeSpan.TicksPerMillisecond;
        var late = Array.Find(story.Callers, caller => caller.AnsweredAt > start + (caller.At + caller.Request.MaxWait).Ticks + slack);
        var isOverdue = late is not null && story.Engine != WaitEngine.RestartingSilos;
        return isOverdue ? $"The answer comes at {Seconds(late!.AnsweredAt!.Value)} s for {late}." : null;
    }

    private string? FindSlowBatch()
    {
        if (!story.IsBatch)
        {
            return null;
        }

        if (Array.Find(story.Callers, caller => caller.WentAt is null) is { } refused)
        {
            return $"A caller of the batch is {refused.Decision}.";
        }

        if (story.Stall > TimeSpan.Zero)
        {
            return null;
        }

        var end = story.Callers.Max(caller => caller.WentAt!.Value);
        var earliest = EarliestSchedule.EndOf(story, start);
        var isInTime = end - start <= ((earliest - start) * 11 / 10) + story.Slack;
        return isInTime ? null : $"The batch ends at {Seconds(end)} s, but could end at {Seconds(earliest)} s.";
    }

    private double Seconds(long instant) => TimeSpan.FromTicks(instant - start).TotalSeconds;
}
