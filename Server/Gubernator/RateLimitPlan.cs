using System.Text;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Server.Gubernator;

/// <summary>
/// Converts one item to a call to a bucket, and the bucket's answer to the item's answer. The code is pure: the current instant is an argument.
/// </summary>
/// <remarks>
/// <para><c>TOKEN_BUCKET</c> is a fixed window that starts at the first hit, or a calendar window. <c>LEAKY_BUCKET</c> is a bucket that
/// refills at limit ÷ duration, up to the burst. <see cref="InlineChange"/> handles changed numbers.</para>
/// <para>No bucket is needed for a limit of 0, which allows nothing, and for a duration of 0, which stores nothing.</para>
/// </remarks>
internal readonly record struct RateLimitPlan
{
    /// <summary>The space of gubernator's keys.</summary>
    public const string Space = InlineChange.GubernatorSpace;

    private const long MaxDurationMs = Limits.MaxPeriodTicks / TimeSpan.TicksPerMillisecond;
    private const string NotGregorian = "behavior DURATION_IS_GREGORIAN is set; but `Duration` is not a valid gregorian interval";

    private static readonly CalendarGrid[] Grids =
        [.. Enum.GetValues<CalendarUnit>().Order().Select(unit => new CalendarGrid(unit, TimeZoneInfo.Utc))];

    private RateLimitPlan(in RateLimitRequest request, long now) => (Request, Now) = (request, now);

    /// <summary>The call to the bucket, if <see cref="Answer"/> is null.</summary>
    public InlineCall Call { get; private init; }

    /// <summary>The answer, if no bucket is needed; otherwise null.</summary>
    public RateLimitAnswer? Answer { get; private init; }

    private RateLimitRequest Request { get; }

    private long Now { get; }

    private bool IsLeaky => Request.Algorithm == RateLimitAlgorithm.LeakyBucket;

    private bool IsGregorian => Request.Has(RateLimitBehaviors.DurationIsGregorian);

    /// <summary>The permits in a full bucket.</summary>
    private long Capacity => IsLeaky && Request.Burst > 0 ? Request.Burst : Request.Limit;

    /// <summary>The length of the window, or the time in which the limit refills.</summary>
    private long DurationTicks => IsGregorian ? Grid.At(Now) is var (start, end) ? end - start : 0 : Request.Duration * TimeSpan.TicksPerMillisecond;

    private CalendarGrid Grid => Grids[Request.Duration];

    /// <summary>Creates the plan for a faulty item, which needs no bucket.</summary>
    public static RateLimitPlan Failed(in RateLimitRequest request, string fault) =>
        new(request, 0) { Answer = RateLimitAnswer.Failed(fault) };

    /// <summary>Creates the plan for an item.</summary>
    /// <param name="request">The item.</param>
    /// <param name="now">The current instant in ticks.</param>
    public static RateLimitPlan Of(in RateLimitRequest request, long now)
    {
        var plan = new RateLimitPlan(request, now);
        if (FaultOf(request) is { } fault)
        {
            return plan with { Answer = RateLimitAnswer.Failed(fault) };
        }

        var key = BucketKey.Of(request.Name, request.UniqueKey);
        if (Encoding.UTF8.GetByteCount(key) is > InlineCall.MaxKeyBytes and var bytes)
        {
            return plan with { Answer = RateLimitAnswer.Failed($"fields 'name' and 'unique_key' form a key of {bytes} bytes; use 3 to {InlineCall.MaxKeyBytes}") };
        }

        return request.Limit == 0 || plan.DurationTicks == 0
            ? plan with { Answer = plan.WithoutBucket() }
            : plan with { Call = plan.MakeCall(key) };
    }

    /// <summary>Creates the item's answer from the bucket's answer.</summary>
    /// <param name="answer">The answer of the bucket.</param>
    /// <param name="now">The instant just after the bucket answered, which is close enough to the instant of the answer.</param>
    public RateLimitAnswer From(in Answer<LimiterDecision> answer, long now)
    {
        if (answer.Error is { } error)
        {
            return RateLimitAnswer.Failed(error.ToString());
        }

        var decision = answer.Value;
        return new(!decision.IsAllowed, Request.Limit, decision.Remaining, ResetTime(decision, now), "");
    }

    private static string? FaultOf(in RateLimitRequest request)
    {
        if (request.UniqueKey.Length == 0)
        {
            return "field 'unique_key' cannot be empty";
        }

        if (request.Name.Length == 0)
        {
            return "field 'namespace' cannot be empty";
        }

        if (request.Algorithm is not (RateLimitAlgorithm.TokenBucket or RateLimitAlgorithm.LeakyBucket))
        {
            return $"Invalid rate limit algorithm '{(int)request.Algorithm}'";
        }

        if (request.Has(RateLimitBehaviors.DurationIsGregorian) && request.Duration is < 0 or > (long)CalendarUnit.Year)
        {
            return NotGregorian;
        }

        return RangeFault("hits", request.Hits, -Limits.MaxPermits, Limits.MaxPermits)
            ?? RangeFault("limit", request.Limit, 0, Limits.MaxPermits)
            ?? RangeFault("burst", request.Burst, 0, Limits.MaxPermits)
            ?? RangeFault("duration", request.Duration, 0, MaxDurationMs);
    }

    private static string? RangeFault(string field, long value, long least, long most) =>
        value < least || value > most ? $"field '{field}' is {value}; use {least} to {most}" : null;

    /// <summary>Converts to milliseconds since 1970, rounded up so that a caller who waits until then is never early.</summary>
    private static long ToUnixMs(long instant) =>
        (Math.Min(instant, Ticks.MaxInstant) - Ticks.UnixEpoch + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond;

    private RateLimitAnswer WithoutBucket()
    {
        // With a limit of 0 there are never any permits. With a duration of 0 the bucket is always full.
        var held = Request.Limit == 0 ? 0 : Capacity;
        var isOver = Request.Hits > held;
        var remaining = isOver ? held : held - Math.Max(0, Request.Hits);
        return new(isOver, Request.Limit, remaining, EndOfWindow(Now), "");
    }

    private InlineCall MakeCall(string key)
    {
        LimiterSpec limit = IsLeaky ? new TokenBucketSpec(Capacity, new Rate(Request.Limit, DurationTicks))
            : IsGregorian ? new FixedWindowSpec(Request.Limit, 0, (CalendarUnit)Request.Duration)
            : new FixedWindowSpec(Request.Limit, DurationTicks) { Anchor = WindowAnchor.FirstUse };
        return new(Space, key, limit, Permits()) { Action = Action() };
    }

    /// <summary>Returns the permits to take. A reset ignores the hits of a token bucket, but not those of a leaky bucket, as in gubernator.</summary>
    private long Permits() =>
        Request.Has(RateLimitBehaviors.ResetRemaining) && (!IsLeaky || Request.Hits < 0) ? 0 : Math.Abs(Request.Hits);

    private InlineAction Action()
    {
        var drains = Request.Has(RateLimitBehaviors.DrainOverLimit);
        if (Request.Has(RateLimitBehaviors.ResetRemaining))
        {
            // A request above the capacity also empties a full bucket.
            return drains && IsLeaky && Request.Hits > Capacity ? InlineAction.Drain : InlineAction.Reset;
        }

        return Request.Hits < 0 ? InlineAction.GiveBack : drains ? InlineAction.Drain : InlineAction.Take;
    }

    private long ResetTime(in LimiterDecision decision, long now)
    {
        if (IsLeaky)
        {
            // Calculated from whole permits, as in gubernator, but with fractions of an interval. The result is never before the bucket is full.
            var missing = (Int128)(Capacity - decision.Remaining) * DurationTicks;
            return ToUnixMs(Ticks.Add(now, Math.Max(decision.ResetAfterTicks, Ticks.Saturate((missing + Request.Limit - 1) / Request.Limit))));
        }

        if (Request.Has(RateLimitBehaviors.ResetRemaining))
        {
            return 0;
        }

        return IsGregorian || decision.ResetAfterTicks == 0 ? EndOfWindow(now) : ToUnixMs(Ticks.Add(now, decision.ResetAfterTicks));
    }

    /// <summary>
    /// Returns the end of the window that contains an instant. For a calendar window this is its last millisecond, as in gubernator.
    /// </summary>
    private long EndOfWindow(long instant) =>
        IsGregorian ? ToUnixMs(Grid.At(instant).End) - 1 : ToUnixMs(Ticks.Add(instant, DurationTicks));
}
