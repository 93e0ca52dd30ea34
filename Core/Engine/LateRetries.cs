using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Decides which late callers ask again. If all did, an overloaded cluster would get three times the calls.</summary>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class LateRetries(MonotonicClock clock)
{
    /// <summary>The retries in a second of callers that are far below their limit.</summary>
    public const int Budget = 100;

    private readonly Lock _gate = new();
    private long _secondEndsAt;
    private int _spent;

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
            if (now >= _secondEndsAt)
            {
                _secondEndsAt = Ticks.Add(now, Ticks.PerSecond);
                _spent = 0;
            }

            _spent++;
            return _spent <= Budget;
        }
    }
}
