using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Chooses the rules of a story. A spent bucket is full again within 40 s, so that each run can see it recover.</summary>
internal static class RuleChoice
{
    /// <summary>The number of rules that differ from story to story. They come first.</summary>
    public const int Varied = 2;

    /// <summary>The rule of a prepaid balance.</summary>
    public const string Balance = "balance";

    /// <summary>The number of credits that each balance has in the beginning.</summary>
    public const long Credits = 400;

    /// <summary>The rule of concurrent work.</summary>
    public const string Slots = "slots";

    /// <summary>The rule of queued work.</summary>
    public const string Queue = "queue";

    /// <summary>The rule of queued work that can become a dead letter.</summary>
    public const string Aging = "aging";

    /// <summary>The name of the limits that come with requests.</summary>
    public const string InCalls = "calls";

    /// <summary>The rule that regions share. It is there if there are several regions.</summary>
    public const string Shared = "shared";

    public static RuleSet Of(Fate fate, string[] regions) => new(
    [
        .. Enumerable.Range(1, Varied).Select(i => Stored(fate, Limit(fate, $"limit-{i}"))),
        LimitBy.Credits(Balance, Credits, Credits, "user") with { OnError = OnError.Deny },
        Stored(fate, LimitBy.Concurrency(Slots, fate.Between("slots", 1, 5), $"{fate.Between("lease", 2, 20)}s", "user")),
        Stored(fate, LimitBy.Queue(Queue, fate.Between("in line", 5, 100), $"{fate.Between("drain", 2, 6)}/s", "user") with { Deliver = new() { Attempts = Delivery.MaxAttempts, BackoffTicks = Delivery.MinBackoffTicks } }),
        .. regions.Take(1).Select(_ => Stored(fate, LimitBy.TokenBucket(Shared, fate.Between("shared burst", 2, 10), $"{fate.Between("shared rate", 20, 60)}/m", "user")) with { AcrossRegions = true }),
        new()
        {
            Id = Aging,
            Key = ["user"],
            Limit = AgingLine(fate),
            Deliver = new() { Attempts = (int)fate.Between("attempts", 1, 4), Backoff = TimeSpan.FromMilliseconds(fate.Between("backoff", 1, 1000)) },
            Durability = fate.Happens("aging in memory", 250) ? Durability.Memory : Durability.Persisted,
        },
        .. InnocentClients.Rules,
    ]);

    /// <summary>Chooses the numbers of a queue with a max-age. Its drain is fast or slow, so that an edit changes much.</summary>
    public static QueueSpec AgingLine(Fate fate) => new(
        fate.Between("aging places", 20, 60),
        Rate.Parse(fate.Happens("slow drain", 400) ? $"{fate.Between("aging drain", 10, 60)}/m" : $"{fate.Between("aging drain", 2, 5)}/s"),
        fate.Between("max-age", 3, 30) * TimeSpan.TicksPerSecond);

    /// <summary>Chooses limits that come with requests, all for the same bucket.</summary>
    public static LimiterSpec[] OfCalls(Fate fate)
    {
        var limit = Limit(fate, InCalls).Limit;
        return [limit, Change(fate, limit)];
    }

    /// <summary>Returns the rule that a bucket has if a limit comes with the requests.</summary>
    public static Rule OfCalls(LimiterSpec limit) => new() { Id = InCalls, Limit = limit };

    /// <summary>Chooses other numbers for a limit. Its algorithm stays, and so does the length of its windows.</summary>
    public static LimiterSpec Change(Fate fate, LimiterSpec limit)
    {
        var (burst, rate) = (fate.Between("other burst", 1, 20), new Rate(fate.Between("other rate", 1, 5), TimeSpan.TicksPerSecond));
        return limit switch
        {
            TokenBucketSpec => new TokenBucketSpec(burst, rate),
            GcraSpec => new GcraSpec(rate, burst),
            LeakyBucketSpec => new LeakyBucketSpec(burst, rate),
            FixedWindowSpec window => window with { Limit = burst },
            SlidingLogSpec window => window with { Limit = burst },
            _ => throw new NotSupportedException($"The simulation does not change the numbers of {limit.Algorithm}."),
        };
    }

    private static Rule Limit(Fate fate, string id)
    {
        var (burst, rate) = (fate.Between("burst", 1, 20), fate.Between("rate", 1, 5));
        return fate.Between("algorithm", 0, 5) switch
        {
            0 => LimitBy.TokenBucket(id, burst, $"{rate}/s", "user"),
            1 => LimitBy.Gcra(id, $"{20 + (10 * rate)}/m", burst, "user"),
            2 => LimitBy.LeakyBucket(id, burst, $"{rate}/s", "user"),
            3 => LimitBy.FixedWindow(id, burst, $"{3 * rate}s", "user"),
            4 => LimitBy.SlidingLog(id, burst, $"{3 * rate}s", "user"),
            _ => LimitBy.TokenBucket(id, 4 * burst, $"{burst + rate}/s", "user") with { Prefetch = new(fate.Between("prefetch", 1, 2 * burst)) },
        };
    }

    public static Rule Stored(Fate fate, Rule rule) => fate.Happens("persisted", 500)
        ? rule with { OnError = OnError.Deny, Durability = Durability.Persisted, Prefetch = Prefetch.Auto }
        : rule with { OnError = fate.Happens("fails open", 400) ? OnError.Allow : OnError.Deny, Durability = Durability.Memory };
}
