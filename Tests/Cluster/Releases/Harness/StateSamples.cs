using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Server.RuleFiles;

namespace Throttle.Tests.Cluster.Releases.Harness;

/// <summary>
/// A short history for each form of saved state. Each leaves a different value in every field, so that swapped fields show. Fixtures hold
/// the outcome of these histories: add new ones, and leave the others as they are.
/// </summary>
internal static class StateSamples
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const long Patience = 1_000 * Second;

    public static IReadOnlyDictionary<string, Func<Bucket>> All { get; } = new Dictionary<string, Func<Bucket>>
    {
        ["token-bucket"] = () => Used("token-bucket, capacity: 100, refill: 7/h"),
        ["bandwidths"] = () => Used("token-bucket, bandwidths: [{capacity: 100, refill: 7/h}, {capacity: 500, refill: 11/d}]"),
        ["gcra"] = () => Used("gcra, burst: 90, rate: 7/h"),
        ["leaky-bucket"] = () => Used("leaky-bucket, capacity: 80, leak: 7/h"),
        ["adaptive"] = () => Reserved("leaky-bucket, capacity: 40, leak: 7/m, adaptive: {every: 50s}"),
        ["fixed-window"] = () => Reserved("fixed-window, limit: 40, window: 1m"),
        ["billing-day"] = Billed,
        ["sliding-window"] = () => Reserved("sliding-window, limit: 40, window: 1m"),
        ["sliding-log"] = () => Reserved("sliding-log, limit: 40, window: 5m"),
        ["queue"] = () => Waiting("queue, capacity: 100, drain: 7/m"),
        ["unlimited"] = () => Used("unlimited"),
        ["block"] = () => Used("block"),
        ["spacing"] = Spaced,
        ["spacing-started"] = Started,
        ["concurrency"] = Leased,
        ["credits"] = Credited,
        ["fair-share"] = Shared,
        ["request-ids"] = Noted,
        ["token-bucket-lockout"] = () => Used("token-bucket, capacity: 40, refill: 7/h, lockout: 2h"),
        ["gcra-lockout"] = () => Used("gcra, burst: 40, rate: 7/h, lockout: 2h"),
        ["leaky-bucket-lockout"] = () => Used("leaky-bucket, capacity: 40, leak: 7/h, lockout: 2h"),
        ["fixed-window-lockout"] = () => Used("fixed-window, limit: 40, window: 1h, lockout: 2h"),
        ["sliding-log-lockout"] = () => Used("sliding-log, limit: 40, window: 1h, lockout: 2h"),
        ["sliding-window-lockout"] = () => Used("sliding-window, limit: 40, window: 1h, lockout: 2h"),
    };

    private static long At(int seconds) => new DateTime(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc).Ticks + (seconds * Second);

    private static Guid IdOf(byte number) => new(number, 2, 3, 4, 5, 6, 7, 8, 9, 10, number);

    private static Rule RuleOf(string limit) => RuleFileReader.ReadRule($"limit: {{algorithm: {limit}}}", "sample");

    private static Bucket New(string limit) => Bucket.Create(RuleOf(limit).Limit, At(0));

    private static Bucket Used(string limit)
    {
        var bucket = New(limit);
        foreach (var (permits, seconds) in new[] { (7, 1), (11, 62), (13, 123), (6, 127) })
        {
            bucket.Acquire(permits, At(seconds), Patience);
        }

        return bucket;
    }

    private static Bucket Reserved(string limit)
    {
        var bucket = Used(limit);
        bucket.Acquire(29, At(131), Patience);
        return bucket;
    }

    private static Bucket Billed()
    {
        const int Day = 86_400;
        var bucket = Used("fixed-window, limit: 400, calendar: month, billing-day-by: day, time-zone-by: zone");
        bucket.Acquire(17, At(40 * Day));
        bucket.Acquire(390, At(41 * Day), 30 * Day * Second);
        return bucket;
    }

    private static Bucket Spaced() => Waiting("spacing, interval: 10s, grace: 4s, reservations: 9");

    private static Bucket Waiting(string limit)
    {
        var bucket = New(limit);
        foreach (var seconds in new[] { 0, 1, 2, 3, 4, 11 })
        {
            bucket.Acquire(1, At(seconds), Patience);
        }

        return bucket;
    }

    private static Bucket Started()
    {
        // Two late starts move the later slots away from the instants that their callers were told.
        var bucket = Spaced();
        bucket.Run(new StartOp(new(1, At(10)), 0), At(12));
        bucket.Run(new StartOp(new(1, At(20)), 0), At(27));
        bucket.Acquire(1, At(39), Patience);
        return bucket;
    }

    private static Bucket Leased()
    {
        // A bucket would choose random ids for its leases.
        var spec = RuleOf("concurrency, limit: 20, lease: 1m").Limit;
        byte leases = 0;
        return Bucket.Restore(spec, spec.Accept(new TwoLeases(), () => IdOf(++leases)));
    }

    private static Bucket Credited()
    {
        var bucket = Used("credits, max: 1000, initial: 50");
        bucket.Run(new CreditOp(200, "order-1"), At(130));
        bucket.Run(new CreditOp(300, "order-2"), At(140));
        return bucket;
    }

    private static Bucket Shared()
    {
        var rule = RuleOf("fair-share, rate: 7/m, burst: 100, by: user, weights: {ann: 3}");
        using var throttle = new LocalThrottle(rule);
        var bucket = Bucket.Create(rule.Limit, At(0));
        foreach (var (member, permits, seconds) in new[] { ("ann", 30, 1), ("bob", 5, 20), ("ann", 3, 45), ("bob", 1, 70) })
        {
            // The rule of a decision has the limit as it applies to that member.
            throttle.TryReserve(new([("user", member)]), out var decision);
            bucket = bucket.Follow(decision!.Rule!.Limit, OnChange.CarryOver, At(seconds));
            bucket.Acquire(permits, At(seconds));
        }

        bucket.Return(new(1, At(70)), At(71));
        return bucket;
    }

    private static Bucket Noted()
    {
        var bucket = New("fixed-window, limit: 100, window: 1m");
        bucket.Run(new AcquireOnceOp(new(IdOf(1), 101, 3, 300 * Second, ReturnsAtEnd: true) { Call = 201 }, 6), At(1));
        bucket.Run(new AcquireOnceOp(new(IdOf(2), 102, 5, 400 * Second, ReturnsAtEnd: false) { Call = 202 }, 10), At(2));

        // The next window is used up, so the late settlement leaves permits uncharged.
        bucket.Acquire(100, At(70));
        bucket.Run(new SettleOp(IdOf(2), Units: 7) { LastCall = 203 }, At(70));
        return bucket;
    }

    private sealed class TwoLeases : ILimiterVisitor<byte[]>
    {
        public byte[] Visit<TState>(ILimiter<TState> limiter)
            where TState : struct
        {
            var state = limiter.Create(At(0));
            limiter.Acquire(ref state, 3, At(1));
            limiter.Acquire(ref state, 5, At(2));
            return limiter.Save(state);
        }
    }
}
