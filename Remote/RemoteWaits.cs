using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Time;

namespace Throttle.Remote;

/// <summary>Lets callers that wait in the server ask again, if this process has stalled beyond their instants.</summary>
internal sealed class RemoteWaits(IThrottle throttle, MonotonicClock clock)
{
    private readonly LateDecisions _late = new(throttle, clock);
    private readonly StallWatch _stalls = new(clock);

    /// <summary>Whether a request could be late.</summary>
    public bool AppliesTo(in ThrottleRequest request) => request.MaxWait > TimeSpan.Zero && _late.AreWatched;

    /// <summary>Asks until a decision is in time.</summary>
    public async ValueTask<Decision> AcquireAsync(ThrottleRequest request, Func<ThrottleRequest, ValueTask<Decision>> ask)
    {
        var deadline = Ticks.Add(clock.Now, request.MaxWait.Ticks);
        while (true)
        {
            var begunAt = _stalls.Begin();
            Decision decision;
            long lateTicks;
            try
            {
                decision = await ask(request).ConfigureAwait(false);
            }
            finally
            {
                lateTicks = _stalls.End(begunAt);
            }

            var mayWait = request.MaxWait > TimeSpan.Zero;
            if (!mayWait || !await _late.TryReturnAsync(request, decision, lateTicks).ConfigureAwait(false))
            {
                return decision;
            }

            request = request with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now)) };
        }
    }
}
