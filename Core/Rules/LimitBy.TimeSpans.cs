using Throttle.Core.Limiters;

namespace Throttle.Core.Rules;

/// <content>The same rules, with a <see cref="TimeSpan"/> in place of each text.</content>
public static partial class LimitBy
{
    /// <summary>Creates a token bucket of <paramref name="capacity"/> permits that gains <paramref name="refill"/> permits in each <paramref name="per"/>.</summary>
    public static Rule TokenBucket(string id, long capacity, long refill, TimeSpan per, params string[] key) =>
        Of(id, new TokenBucketSpec(capacity, new Rate(refill, per.Ticks)), key);

    /// <summary>Allows <paramref name="rate"/> permits in each <paramref name="per"/> by the generic cell rate algorithm, up to <paramref name="burst"/> at once.</summary>
    public static Rule Gcra(string id, long rate, TimeSpan per, long burst, params string[] key) =>
        Of(id, new GcraSpec(new Rate(rate, per.Ticks), burst), key);

    /// <summary>Creates a leaky bucket that holds <paramref name="capacity"/> and leaks <paramref name="leak"/> permits in each <paramref name="per"/>.</summary>
    public static Rule LeakyBucket(string id, long capacity, long leak, TimeSpan per, params string[] key) =>
        Of(id, new LeakyBucketSpec(capacity, new Rate(leak, per.Ticks)), key);

    /// <summary>Allows <paramref name="limit"/> permits in each aligned <paramref name="window"/>.</summary>
    public static Rule FixedWindow(string id, long limit, TimeSpan window, params string[] key) =>
        Of(id, new FixedWindowSpec(limit, window.Ticks), key);

    /// <summary>Allows exactly <paramref name="limit"/> permits in any <paramref name="window"/>.</summary>
    public static Rule SlidingLog(string id, long limit, TimeSpan window, params string[] key) =>
        Of(id, new SlidingLogSpec(limit, window.Ticks), key);

    /// <summary>Allows about <paramref name="limit"/> permits in any <paramref name="window"/>, with little memory.</summary>
    public static Rule SlidingWindow(string id, long limit, TimeSpan window, params string[] key) =>
        Of(id, new SlidingWindowSpec(limit, window.Ticks), key);

    /// <summary>Allows one call in each <paramref name="interval"/>, with up to <paramref name="reservations"/> reserved ahead.</summary>
    public static Rule Spacing(string id, TimeSpan interval, int reservations, params string[] key) =>
        Of(id, new SpacingSpec(interval.Ticks, reservations), key);

    /// <summary>Creates a queue of <paramref name="capacity"/> that drains <paramref name="drain"/> items in each <paramref name="per"/>, one at a time.</summary>
    public static Rule Queue(string id, long capacity, long drain, TimeSpan per, params string[] key) =>
        Of(id, new QueueSpec(capacity, new Rate(drain, per.Ticks)), key);

    /// <summary>Allows <paramref name="limit"/> permits at the same time, each under a lease of <paramref name="lease"/>.</summary>
    public static Rule Concurrency(string id, long limit, TimeSpan lease, params string[] key) =>
        Of(id, new ConcurrencySpec(limit, lease.Ticks), key);

    /// <summary>Divides <paramref name="rate"/> permits in each <paramref name="per"/> among the members of a group, whom the attribute <paramref name="member"/> names.</summary>
    public static Rule FairShare(string id, long rate, TimeSpan per, long burst, string member, params string[] key) =>
        Of(id, new FairShareSpec(new Rate(rate, per.Ticks), burst, member), key);
}
