using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Outgoing;

/// <summary>
/// Waits for the permits of a server in this process. A call that waited in the server would delay its stop, and would fail open into the pause if
/// the server went away.
/// </summary>
internal sealed class RemoteWait(IThrottle throttle, MonotonicClock clock, PermitRequests permits)
{
    private readonly LateDecisions _late = new(clock);
    private readonly OverdueHolds _holds = new(throttle, clock.Time);
    private readonly NewTurns _turns = new(throttle, clock);

    /// <summary>Waits until no pause holds a request back, unless it may not wait that long.</summary>
    /// <returns>Whether it has waited.</returns>
    public async ValueTask<bool> ForPauseAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        if (request.MaxWait == TimeSpan.Zero)
        {
            return false;
        }

        // A lockout or a full queue also refuses calls that could wait.
        var next = await throttle.PeekAsync(request, cancellationToken).ConfigureAwait(false);
        if (next is not { IsAllowed: false, NeverFits: false, Error: null, Rule: { } rule } || next.RetryHint > request.MaxWait
            || await throttle.PauseAsync(request with { Rule = rule.Id }, TimeSpan.Zero, cancellationToken).ConfigureAwait(false)
                is not { IsAllowed: false, Error: null } pause)
        {
            return false;
        }

        var waitTicks = Math.Min(pause.RetryAfter.Ticks, next.RetryAfter.Ticks);
        await permits.WaitToAskAsync(request, Ticks.Add(clock.Now, waitTicks), cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Waits for the delay of a permit.</summary>
    /// <returns>False if the process has stalled so long that the call must ask again.</returns>
    public async ValueTask<bool> ForInstantAsync(ThrottleRequest request, CallPermit permit, CancellationToken cancellationToken)
    {
        var decision = permit.Decision;
        var begunAt = clock.Now;
        await ForAsync(decision.Delay, cancellationToken).ConfigureAwait(false);
        var lateTicks = clock.Now - begunAt - decision.Delay.Ticks;
        if (!_late.IsLate(decision, lateTicks))
        {
            return true;
        }

        if (await _holds.TryReturnAsync(request, decision, lateTicks).ConfigureAwait(false))
        {
            permit.MarkReturned();
            return false;
        }

        var hasPaid = decision.Rules.Any(LateDecisions.IsLasting);
        var deadline = hasPaid ? Ticks.Add(clock.Now, NewTurns.LongestWaitTicks) : Ticks.Add(begunAt, request.MaxWait.Ticks);
        var turn = await TakeNewTurnAsync(request, decision, lateTicks, deadline, cancellationToken).ConfigureAwait(false);
        return turn is not { IsAllowed: false };
    }

    /// <summary>Prefers a repeat, because the server then keeps a hold from expiring.</summary>
    private async Task<Decision?> TakeNewTurnAsync(
        ThrottleRequest request, Decision late, long lateTicks, long deadline, CancellationToken cancellationToken)
    {
        if (!LateDecisions.CanRepeat(request, lateTicks))
        {
            return await _turns.WaitAsync(request, NewTurns.RatesOf(late, lateTicks), deadline, cancellationToken).ConfigureAwait(false);
        }

        var left = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now));
        var repeat = request.AfterMissing(LateDecisions.InstantOf(late)) with { MaxWait = left };
        return await throttle.AcquireAsync(repeat, cancellationToken).ConfigureAwait(false);
    }

    private Task ForAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        delay > TimeSpan.Zero ? GrantedWait.UntilAsync(clock.Time, clock, Ticks.Add(clock.Now, delay.Ticks), cancellationToken) : Task.CompletedTask;
}
