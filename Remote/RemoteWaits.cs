using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Time;
using Throttle.Remote.Asking;

namespace Throttle.Remote;

/// <summary>Lets callers that wait in the server ask again, if a stall or a failover has lasted beyond their instants.</summary>
internal sealed class RemoteWaits(IThrottle throttle, AskConnection connection, MonotonicClock clock)
{
    private readonly LateDecisions _late = new(clock);
    private readonly StallWatch _stalls = new(clock);
    private readonly OverdueHolds _holds = new(throttle, clock.Time);
    private readonly NewTurns _turns = new(throttle, clock);

    /// <summary>Whether a request could be late.</summary>
    public bool AppliesTo(in ThrottleRequest request) => request.MaxWait > TimeSpan.Zero && _late.AreWatched;

    /// <summary>Asks until a decision is in time.</summary>
    public async ValueTask<Decision> AcquireAsync(
        ThrottleRequest request, Func<ThrottleRequest, KeptAnswer, ValueTask<Decision>> ask, CancellationToken cancellationToken)
    {
        var deadline = Ticks.Add(clock.Now, request.MaxWait.Ticks);
        long? missedAt = null;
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

            lateTicks = Math.Max(lateTicks, TicksLostByFailover(decision, kept));

            // The id of a repeat that has not waited may be near its end.
            var isReplay = decision.IsRepeated && decision.At.UtcTicks <= begunAt;
            var isLate = request.MaxWait > TimeSpan.Zero && !isReplay && _late.IsLate(decision, lateTicks);
            if (!isLate)
            {
                return missedAt is { } instant
                    ? await _turns.CheckRepeatAsync(request, decision, instant, cancellationToken).ConfigureAwait(false)
                    : decision;
            }

            if (!await TryReturnAsync(decision, kept).ConfigureAwait(false))
            {
                return await TakeNewTurnAsync(request, decision, lateTicks, cancellationToken).ConfigureAwait(false);
            }

            missedAt = decision.Rules.Where(Lateness.IsTimed).Max(answer => answer.Limiter.Grant.ValidAt);
            request = request with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now)) };
        }
    }

    /// <summary>A resent request gets the instant that the lost server had granted.</summary>
    private long TicksLostByFailover(Decision decision, KeptAnswer kept) =>
        kept.IsResent && decision.IsRepeated ? clock.Now - decision.At.UtcTicks : 0;

    /// <returns>The paid decision, or a refusal.</returns>
    private async Task<Decision> TakeNewTurnAsync(
        ThrottleRequest request, Decision paid, long lateTicks, CancellationToken cancellationToken)
    {
        var mayGo = false;
        try
        {
            var refusal = await _turns.WaitAsync(request, paid, lateTicks, cancellationToken).ConfigureAwait(false);
            mayGo = refusal is null;
            return refusal ?? paid;
        }
        finally
        {
            if (!mayGo)
            {
                await EndLeaseAsync(paid).ConfigureAwait(false);
            }
        }
    }

    /// <returns>False if the caller could pay a quota or credits twice by asking again.</returns>
    private async Task<bool> TryReturnAsync(Decision decision, KeptAnswer kept)
    {
        // A hold or a lease could end during a new turn's wait. The lost server's call still has it, so cancel the whole request.
        var mayExpire = decision.Request is { IsHold: true } || decision.Lease is not null;
        if (kept.IsResent && decision.IsRepeated && mayExpire)
        {
            return await _holds.TryCancelAsync(decision, keepsItsId: true).ConfigureAwait(false);
        }

        if (await kept.TryReturnOverdueAsync().ConfigureAwait(false))
        {
            return true;
        }

        // The server is lost or of version 0.4.0, or a payer has forgotten the id. Any server can cancel a hold.
        if (decision.Hold is not null)
        {
            return await _holds.TryReturnAsync(decision, keepsItsId: true).ConfigureAwait(false);
        }

        if (decision.Rules.Any(LateDecisions.IsLasting))
        {
            return false;
        }

        // The other limits are soon whole again, so their permits may lapse.
        await EndLeaseAsync(decision).ConfigureAwait(false);
        return true;
    }

    private async Task EndLeaseAsync(Decision decision)
    {
        if (decision.Lease is { } lease)
        {
            await throttle.EndLeaseAsync(lease, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
