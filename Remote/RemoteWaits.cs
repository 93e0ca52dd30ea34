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
        while (true)
        {
            using var kept = new KeptAnswer(connection);
            var (decision, lateTicks) = await AskAsync(request, ask, kept).ConfigureAwait(false);
            if (request.MaxWait == TimeSpan.Zero || !_late.IsLate(decision, lateTicks))
            {
                return decision;
            }

            var hasPaid = decision.Rules.Any(LateDecisions.IsLasting);
            var isReturned = await TryReturnAsync(request, decision, lateTicks, kept).ConfigureAwait(false);
            if (!isReturned && !LateDecisions.CanRepeat(request, lateTicks))
            {
                if (hasPaid)
                {
                    return await TakeNewTurnAsync(request, decision, lateTicks, cancellationToken).ConfigureAwait(false);
                }

                // Its limits are soon whole again, so their permits may lapse.
                await EndLeaseAsync(decision).ConfigureAwait(false);
            }

            // The call in the lost server keeps the payment of a resent request.
            var staysCharged = hasPaid && (!isReturned || (kept.IsResent && decision.IsRepeated));
            deadline = staysCharged ? Ticks.Add(clock.Now, NewTurns.LongestWaitTicks) : deadline;
            var left = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now));
            request = request.AfterMissing(LateDecisions.InstantOf(decision)) with { MaxWait = left };
        }
    }

    /// <returns>The decision, and the time by which a stall or a failover has made its caller miss the instant.</returns>
    private async ValueTask<(Decision Decision, long LateTicks)> AskAsync(
        ThrottleRequest request, Func<ThrottleRequest, KeptAnswer, ValueTask<Decision>> ask, KeptAnswer kept)
    {
        var begunAt = _stalls.Begin();
        Decision decision;
        long stalledTicks;
        try
        {
            decision = await ask(request, kept).ConfigureAwait(false);
        }
        finally
        {
            stalledTicks = _stalls.End(begunAt);
        }

        // After a new turn, a repeat still shows the instant that its caller has missed.
        var instant = decision.IsRepeated ? LateDecisions.InstantOf(decision) : 0;
        if (instant <= request.MissedAt)
        {
            return (decision, stalledTicks);
        }

        // The id of a repeat that has not waited may be near its end.
        if (instant <= begunAt)
        {
            return (decision, 0);
        }

        // A resent request gets the instant that the lost server had granted.
        return (decision, kept.IsResent ? Math.Max(stalledTicks, clock.Now - instant) : stalledTicks);
    }

    private async Task<bool> TryReturnAsync(ThrottleRequest request, Decision decision, long lateTicks, KeptAnswer kept)
    {
        if (await kept.TryReturnOverdueAsync().ConfigureAwait(false))
        {
            return true;
        }

        // The server is lost or of version 0.4.0, or a payer has forgotten the id. Any server can cancel a hold.
        return request.Id is not null && await _holds.TryReturnAsync(request, decision, lateTicks).ConfigureAwait(false);
    }

    /// <returns>The paid decision, or a refusal.</returns>
    private async Task<Decision> TakeNewTurnAsync(
        ThrottleRequest request, Decision paid, long lateTicks, CancellationToken cancellationToken)
    {
        await using var lease = new PermitLease(throttle, paid, clock.Time);
        var rates = NewTurns.RatesOf(paid, lateTicks);
        var deadline = Ticks.Add(clock.Now, NewTurns.LongestWaitTicks);
        var turn = await _turns.WaitAsync(request, rates, deadline, cancellationToken).ConfigureAwait(false);
        if (turn is { IsAllowed: false })
        {
            return turn;
        }

        lease.HandOver();
        return paid;
    }

    private async Task EndLeaseAsync(Decision decision)
    {
        if (decision.Lease is { } lease)
        {
            await throttle.EndLeaseAsync(lease, CancellationToken.None).ConfigureAwait(false);
        }
    }
}
