using System.Runtime.CompilerServices;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <summary>The latest grant of each recent second, by bucket, for refunds that name no request. Safe for concurrent use.</summary>
internal sealed class LocalGrants
{
    private const int MostKept = 50_000;
    private const int CharactersOfOne = 64;

    private readonly RecentCache<(string Rule, string Key, long Second), StrongBox<long>> _latest = new(MostKept)
    {
        PlacesOf = static grant => 1 + (grant.Key.Length / CharactersOfOne),
    };

    public void Add(in BucketCall call, in Grant grant)
    {
        if (grant.Permits > 0)
        {
            var second = LocalInstant.Marked(grant.ValidAt) / Ticks.PerSecond;
            _latest.Add((call.Rule.BucketsId, call.Key, second), new()).Value = grant.ValidAt;
        }
    }

    /// <summary>Returns a refund with the exact instant of its grant, as far as that is known; null if it means none of these.</summary>
    public RefundOp? Find(in BucketCall call, RefundOp refund)
    {
        var named = refund.Grant.ValidAt;
        var latest = LatestOf(call, named);
        if (!refund.IsDated)
        {
            return (latest ?? LatestOf(call, named - Ticks.PerSecond)) is null ? null : refund;
        }

        // A caller may have dropped decimals, and the mark with them.
        var mayBeLocal = LocalInstant.IsMarked(named) || named % TimeSpan.TicksPerMillisecond == 0;
        if (latest is not { } instant || !mayBeLocal)
        {
            return null;
        }

        var isOfLatest = Math.Abs(named - instant) <= TimeSpan.TicksPerMillisecond;
        return isOfLatest ? refund with { Grant = refund.Grant with { ValidAt = instant } } : refund;
    }

    private long? LatestOf(in BucketCall call, long instant) =>
        _latest.Find((call.Rule.BucketsId, call.Key, instant / Ticks.PerSecond))?.Value;
}
