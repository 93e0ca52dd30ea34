using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>
/// Fits a refund to a window that may have taken over only a part of the request, or none of it. The window keeps counting the permits
/// that were used later. The default bounds nothing.
/// </summary>
internal readonly struct RefundBound
{
    private readonly long _usedLater;
    private readonly long _usedSince;
    private readonly long _convertedAt;

    // The window that granted the request is still open, and no sliding window has weighted it since.
    private readonly bool _isWhole;

    private RefundBound(in UseLog log, long instant, bool isOfOpenWindow)
    {
        _isWhole = isOfOpenWindow && instant >= log.FadedAt;
        IsBeforeLog = instant < log.First && !_isWhole;
        _usedLater = log.UsedAfter(instant);
        _usedSince = instant < log.First ? long.MaxValue : log.UsedSince(instant);
        _convertedAt = log.ConvertedAt;
    }

    /// <summary>Whether the request had stopped counting when the log began.</summary>
    public bool IsBeforeLog { get; }

    // A window may have counted a part of a forgotten request later, at its settlement.
    private bool IsAllOrNothing { get; init; }

    public static RefundBound Of(RequestEntry request, in UseLog log, long now)
    {
        var at = request.Grant.ValidAt;
        var isOfOpenWindow = request.IsOfWindow && now < request.CountsUntil;
        return isOfOpenWindow && at >= log.ConvertedAt ? default : new(log, at, isOfOpenWindow);
    }

    /// <summary>Returns the bound for a request that the bucket does not know. Its caller may have cut the instant to a second.</summary>
    public static RefundBound Of(RefundOp op, in UseLog log)
    {
        var at = UseLog.SecondOf(op.Grant.ValidAt) + TimeSpan.TicksPerSecond - 1;
        var isOfOpenWindow = op.Payer is not (RefundPayer.ClosedWindow or RefundPayer.Level);
        if (!op.IsDated || (isOfOpenWindow && op.Grant.ValidAt >= log.ConvertedAt))
        {
            return default;
        }

        return new(log, at, isOfOpenWindow) { IsAllOrNothing = op.Payer != RefundPayer.Level };
    }

    /// <summary>Returns a grant as a limit counts it, without permits if it does not.</summary>
    public Grant Fit(in Grant grant, LimiterSpec limit, long used, long now) => Recount.IsWindow(limit) && KeyLimit.IsQuota(limit)
        ? grant with { Permits = CountedOf(grant.Permits, limit, used), ValidAt = DateOf(grant.ValidAt, limit, now) }
        : grant;

    private static bool FollowsUse(LimiterSpec limit) => limit is SlidingLogSpec or FixedWindowSpec { Anchor: WindowAnchor.FirstUse };

    private long CountedOf(long permits, LimiterSpec limit, long used)
    {
        if (IsBeforeLog)
        {
            return 0;
        }

        // The use of a sliding window is weighted, so it cannot be compared with the log.
        if (_usedLater == 0 || limit is SlidingWindowSpec || HasTakenOverAll(limit, used))
        {
            return permits;
        }

        var counted = Math.Clamp(used - _usedLater, 0, permits);
        return IsAllOrNothing && counted > 0 ? permits : counted;
    }

    /// <summary>Whether a window took over the whole request. If it counts less now, a gift is the cause, which costs no refund.</summary>
    private bool HasTakenOverAll(LimiterSpec limit, long used) =>
        _isWhole && limit is FixedWindowSpec && (!FollowsUse(limit) || used >= _usedSince);

    /// <summary>A sliding log, or a window from first use, has dated what it took over up to a quarter of an hour late.</summary>
    private long DateOf(long at, LimiterSpec limit, long now)
    {
        var isTakenOver = FollowsUse(limit) && at < _convertedAt && now - at < limit.RefillTicks;
        return isTakenOver ? Math.Min(_convertedAt, at + UseLog.SlotTicks) : at;
    }
}
