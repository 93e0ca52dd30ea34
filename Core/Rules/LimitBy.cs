using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Rules;

/// <summary>
/// Creates rules in one line each: an id, the numbers as in a rule file, and the attributes that form the key. Without attributes there is
/// one bucket for all requests. Use <c>with</c> to change other properties.
/// </summary>
/// <remarks>
/// Numbers out of range are reported when the rules are used, all at once. Texts that cannot be read throw a <see cref="FormatException"/>.
/// </remarks>
public static partial class LimitBy
{
    /// <summary>
    /// Creates a token bucket of <paramref name="capacity"/> permits that refills at <paramref name="refill"/>, such as <c>10/s</c>.
    /// </summary>
    public static Rule TokenBucket(string id, long capacity, string refill, params string[] key) =>
        Of(id, new TokenBucketSpec(capacity, Limiters.Rate.Parse(refill)), key);

    /// <summary>
    /// Creates a limit by the generic cell rate algorithm: <paramref name="rate"/>, such as <c>10/s</c>, with up to
    /// <paramref name="burst"/> permits at once.
    /// </summary>
    public static Rule Gcra(string id, string rate, long burst, params string[] key) =>
        Of(id, new GcraSpec(Limiters.Rate.Parse(rate), burst), key);

    /// <summary>
    /// Creates a leaky bucket that holds <paramref name="capacity"/> and leaks at <paramref name="leak"/>, such as <c>10/s</c>.
    /// </summary>
    /// <remarks>It counts permits, and holds no work. The Orleans grain of <c>GetLeakyBucket</c> needs <c>LimitBy.Queue</c>.</remarks>
    public static Rule LeakyBucket(string id, long capacity, string leak, params string[] key) =>
        Of(id, new LeakyBucketSpec(capacity, Limiters.Rate.Parse(leak)), key);

    /// <summary>Allows <paramref name="limit"/> permits in each aligned <paramref name="window"/>, such as <c>1m</c>.</summary>
    public static Rule FixedWindow(string id, long limit, string window, params string[] key) =>
        Of(id, new FixedWindowSpec(limit, Durations.Parse(window)), key);

    /// <summary>Allows exactly <paramref name="limit"/> permits in any <paramref name="window"/>, such as <c>1m</c>.</summary>
    public static Rule SlidingLog(string id, long limit, string window, params string[] key) =>
        Of(id, new SlidingLogSpec(limit, Durations.Parse(window)), key);

    /// <summary>
    /// Allows about <paramref name="limit"/> permits in any <paramref name="window"/>, such as <c>1m</c>, with little memory.
    /// </summary>
    public static Rule SlidingWindow(string id, long limit, string window, params string[] key) =>
        Of(id, new SlidingWindowSpec(limit, Durations.Parse(window)), key);

    /// <summary>
    /// Allows one call in each <paramref name="interval"/>, such as <c>3s</c>, with up to <paramref name="reservations"/> reserved ahead.
    /// </summary>
    public static Rule Spacing(string id, string interval, int reservations, params string[] key) =>
        Of(id, new SpacingSpec(Durations.Parse(interval), reservations), key);

    /// <summary>
    /// Creates a queue of <paramref name="capacity"/> that drains at <paramref name="drain"/>, such as <c>10/s</c>, one at a time.
    /// </summary>
    public static Rule Queue(string id, long capacity, string drain, params string[] key) =>
        Of(id, new QueueSpec(capacity, Limiters.Rate.Parse(drain)), key);

    /// <summary>
    /// Allows <paramref name="limit"/> permits at the same time, each under a lease of <paramref name="lease"/>, such as <c>30s</c>.
    /// </summary>
    public static Rule Concurrency(string id, long limit, string lease, params string[] key) =>
        Of(id, new ConcurrencySpec(limit, Durations.Parse(lease)), key);

    /// <summary>
    /// Creates a prepaid balance: <paramref name="initial"/> permits for a new key, and at most <paramref name="max"/>. Credits add to it.
    /// </summary>
    public static Rule Credits(string id, long max, long initial, params string[] key) =>
        Of(id, new CreditsSpec(max, initial), key);

    /// <summary>
    /// Creates one budget for a group: <paramref name="rate"/>, such as <c>100/s</c>, with up to <paramref name="burst"/> permits at once. It
    /// is divided among the members that ask, whom the attribute <paramref name="member"/> names. The key is the group.
    /// </summary>
    public static Rule FairShare(string id, string rate, long burst, string member, params string[] key) =>
        Of(id, new FairShareSpec(Limiters.Rate.Parse(rate), burst, member), key);

    /// <summary>Allows every request, and counts it. With <see cref="Rule.InsteadOf"/>, it makes an exception from other rules.</summary>
    public static Rule Unlimited(string id, params string[] key) => Of(id, new UnlimitedSpec(), key);

    /// <summary>Refuses every request with a reason, such as <c>This account is suspended.</c>; null for a general text.</summary>
    public static Rule Block(string id, string? reason = null) => Of(id, new BlockSpec(reason), []);

    private static Rule Of(string id, LimiterSpec limit, string[] key) =>
        new() { Id = id, Limit = limit, Key = [.. key] };
}
