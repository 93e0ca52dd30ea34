using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Decides which late callers ask again. If all did, a cluster that stays overloaded would get three times the calls.</summary>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class LateRetries(MonotonicClock clock)
{
    /// <summary>The retries that one stall may cause among callers that are far below their limit.</summary>
    public const int Burst = 10_000;

    /// <summary>The further retries in a second.</summary>
    public const int PerSecond = 100;

    private const long IntervalTicks = Ticks.PerSecond / PerSecond;

    private readonly Lock _gate = new();
    private long _fullAt;

    /// <summary>Returns whether a late caller asks again.</summary>
    /// <param name="granted">Its answer.</param>
    /// <param name="remaining">The permits that the bucket has now.</param>
    /// <param name="mayBeLateAgain">Whether the bucket's callers were late already when it asked, as behind a slow store.</param>
    public bool TryBegin(in LimiterDecision granted, long remaining, bool mayBeLateAgain)
    {
        var isNearLimit = Math.Min(granted.Remaining, remaining) < Math.Max(granted.Grant.Permits, granted.Limit / 2);
        return isNearLimit || (!mayBeLateAgain && TrySpend());
    }

    private bool TrySpend()
    {
        lock (_gate)
        {
            var now = clock.Now;
            var fullAt = Ticks.Add(Math.Max(_fullAt, now), IntervalTicks);
            if (fullAt - now > Burst * IntervalTicks)
            {
                return false;
            }

            _fullAt = fullAt;
            return true;
        }
    }
}
