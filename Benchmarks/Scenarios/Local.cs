using System.Threading.RateLimiting;
using Throttle.Benchmarks.Measuring;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Compares LocalThrottle with .NET's limiters, with the same numbers: a capacity that is never used up, and a refill so slow that no
/// bucket is ever full again and can be forgotten.
/// </summary>
internal static class Local
{
    private const string Theirs = "`PartitionedRateLimiter`";
    private const string PlainRule = "a plain rule";
    private const int Capacity = 1_000_000_000;

    private static long _lastId;

    public static async Task RunAsync(Session session)
    {
        var table = new Comparison(session, "Keys, threads", Theirs);
        foreach (var (keys, threads) in ((int, int)[])[(1, 1), (10_000, 1), (10_000, 2), (1_000_000, 2)])
        {
            await CompareAsync(table, keys, threads);
        }

        await CompareRulesAsync(new(session, "Keys, threads", PlainRule));
    }

    public static LocalThrottle Ours() => new(Rule());

    public static Rule Rule() => LimitBy.TokenBucket("per-user", Capacity, "1/m", "user");

    public static PartitionedRateLimiter<string> TheirMany() =>
        PartitionedRateLimiter.Create<string, string>(key => RateLimitPartition.GetTokenBucketLimiter(key, _ => Options()));

    public static bool Take(LocalThrottle throttle, string key) =>
        throttle.AcquireAsync(new ThrottleRequest(new Attributes("user", key))).Result.IsAllowed;

    public static bool Take(PartitionedRateLimiter<string> limiter, string key)
    {
        using var lease = limiter.AttemptAcquire(key);
        return lease.IsAcquired;
    }

    private static async Task CompareAsync(Comparison table, int keyCount, int threads)
    {
        var keys = Loops.ShuffledKeys(keyCount);
        await using var ours = Ours();
        await using var many = TheirMany();
        var rule = ours.For("per-user");

        // Create every key's bucket before the clock starts.
        Array.ForEach(keys, key => Loops.Must(Take(ours, key) && Take(many, key)));
        await table.AddAsync(
            FormattableString.Invariant($"{keyCount:N0}, {threads}"),
            [
                Loops.OnThreads("`LocalThrottle`, a request", keys, threads, key => Take(ours, key)),
                Loops.OnThreads("`LocalThrottle`, a rule and a key", keys, threads, key => rule.Acquire(key).IsAllowed),
                Loops.OnThreads(Theirs, keys, threads, key => Take(many, key)),
            ]);
    }

    /// <summary>Compares requests under rules that choose their limit with requests under a rule that does not.</summary>
    private static async Task CompareRulesAsync(Comparison table)
    {
        var rule = Rule();
        var keys = Loops.ShuffledKeys(10_000);
        await using var plain = new LocalThrottle(rule);
        await using var plans = new LocalThrottle(rule with { Plans = new("plan", [new("free", rule.Limit), new("pro", rule.Limit)]) });
        await using var ids = new LocalThrottle(rule);
        await using var unlimited = new LocalThrottle(rule, LimitBy.Unlimited("office", "user") with { InsteadOf = [rule.Id] });
        await using var few = WithOverrides(rule, 10);
        await using var many = WithOverrides(rule, KeyOverrides.MaxCount);
        Array.ForEach(keys, key => Loops.Must(TakeByPlan(plain, key) && TakeByPlan(plans, key)));
        await table.AddAsync(
            "10,000, 1",
            [
                Loops.OnThreads("a rule with plans", keys, 1, key => TakeByPlan(plans, key)),
                Loops.OnThreads("`unlimited` instead of a rule", keys, 1, key => TakeByPlan(unlimited, key)),
                Loops.OnThreads("a request with an id", keys, 1, key => TakeById(ids, key)),
                Loops.OnThreads(PlainRule, keys, 1, key => TakeByPlan(plain, key)),
            ]);

        // Both rules have an override for each of these keys.
        var overridden = Loops.Keys(10);
        await table.AddAsync(
            "10, 1",
            [
                Loops.OnThreads("a rule with 100,000 overrides", overridden, 1, key => TakeByPlan(many, key)),
                Loops.OnThreads("a rule with 10 overrides", overridden, 1, key => TakeByPlan(few, key)),
                Loops.OnThreads(PlainRule, overridden, 1, key => TakeByPlan(plain, key)),
            ]);
    }

    private static LocalThrottle WithOverrides(Rule rule, int count)
    {
        var rules = new LocalRules([rule]);
        foreach (var key in Loops.ShuffledKeys(count))
        {
            rules.Overrides.Set(new(rule.Id, key, new TokenBucketSpec(Capacity, new(2, TimeSpan.TicksPerMinute)), EditNote.Program));
        }

        return new(rules);
    }

    // The ids end soon, so that their number does not grow.
    private static bool TakeById(LocalThrottle throttle, string key) => throttle.AcquireAsync(
        new ThrottleRequest([("user", key), ("plan", "pro")]) { Id = new($"{Interlocked.Increment(ref _lastId)}") { Lifetime = TimeSpan.FromSeconds(1) } }).Result.IsAllowed;

    private static bool TakeByPlan(LocalThrottle throttle, string key) =>
        throttle.AcquireAsync(new ThrottleRequest([("user", key), ("plan", "pro")])).Result.IsAllowed;

    private static TokenBucketRateLimiterOptions Options() => new()
    {
        TokenLimit = Capacity,
        TokensPerPeriod = 1,
        ReplenishmentPeriod = TimeSpan.FromMinutes(1),
        AutoReplenishment = true,
        QueueLimit = 0,
    };
}
