using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Remote.Asking;

namespace Throttle.Remote;

/// <summary>Lets callers that wait in the server ask again, if this process has stalled beyond their instants.</summary>
internal sealed class RemoteWaits(IThrottle throttle, AskConnection connection, MonotonicClock clock)
{
    private readonly LateDecisions _late = new(throttle, clock);
    private readonly StallWatch _stalls = new(clock);

    /// <summary>Whether a request could be late.</summary>
    public bool AppliesTo(in ThrottleRequest request) => request.MaxWait > TimeSpan.Zero && _late.AreWatched;

    /// <summary>Asks until a decision is in time.</summary>
    public async ValueTask<Decision> AcquireAsync(ThrottleRequest request, Func<ThrottleRequest, KeptAnswer, ValueTask<Decision>> ask)
    {
        var deadline = Ticks.Add(clock.Now, request.MaxWait.Ticks);
        while (true)
        {
            using var kept = new KeptAnswer(connection);
            var begunAt = _stalls.Begin();
            Decision decision;
            long lateTicks;
            try
            {
                decision = await ask(request, kept).ConfigureAwait(false);
            }
            finally
            {
                lateTicks = _stalls.End(begunAt);
            }

            var isLate = request.MaxWait > TimeSpan.Zero && _late.IsLate(decision, lateTicks);
            if (!isLate || !await TryReturnAsync(decision, kept).ConfigureAwait(false))
            {
                return decision;
            }

            request = request with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now)) };
        }
    }

    /// <summary>A hold also tells whether the buckets still know the id, without which a repeat would pay twice.</summary>
    private async Task<bool> TryReturnAsync(Decision decision, KeptAnswer kept)
    {
        var isReturned = decision.Hold is null && await kept.TryReturnOverdueAsync().ConfigureAwait(false);
        return isReturned || await _late.TryReturnAsync(decision).ConfigureAwait(false);
    }
}
