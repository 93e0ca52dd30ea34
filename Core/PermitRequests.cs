using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>Asks for the permits of single calls. A throttle allows a repeat even in a pause, but its call must wait.</summary>
internal sealed class PermitRequests(IThrottle throttle, MonotonicClock clock)
{
    /// <summary>Waits for a permit.</summary>
    public ValueTask<CallPermit> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken) =>
        AskAsync(request, throttle.AcquireAsync, cancellationToken);

    /// <summary>Reserves a permit. Its caller must wait for the delay of its decision.</summary>
    public ValueTask<CallPermit> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken) =>
        AskAsync(request, throttle.ReserveAsync, cancellationToken);

    /// <summary>Waits until a request may be asked. Its id stays known meanwhile, so that a repeat pays nothing.</summary>
    public async Task WaitToAskAsync(ThrottleRequest request, long endsAt, CancellationToken cancellationToken)
    {
        if (request.Id is not null)
        {
            await throttle.PeekAsync(request.KeepingId(endsAt - clock.Now), cancellationToken).ConfigureAwait(false);
        }

        await GrantedWait.UntilAsync(clock.Time, clock, endsAt, cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<CallPermit> AskAsync(
        ThrottleRequest request, Func<ThrottleRequest, CancellationToken, ValueTask<Decision>> ask, CancellationToken cancellationToken)
    {
        var deadline = Ticks.Add(clock.Now, request.MaxWait.Ticks);
        while (true)
        {
            var permit = await AskForUnusedSlotAsync(request, ask, cancellationToken).ConfigureAwait(false);
            var isReplay = permit is { MayShareId: true, Decision: { IsAllowed: true, IsRepeated: true, Delay.Ticks: 0 } };
            var pause = isReplay ? await ReturnIfPausedAsync(request, permit, cancellationToken).ConfigureAwait(false) : null;
            if (pause is null)
            {
                return permit;
            }

            var endsAt = Ticks.Add(clock.Now, pause.RetryAfter.Ticks);
            if (endsAt > deadline)
            {
                return new(throttle, pause, clock.Time);
            }

            await WaitToAskAsync(request, endsAt, cancellationToken).ConfigureAwait(false);
            request = request with { MaxWait = Ticks.ToTimeSpan(Math.Max(0, deadline - clock.Now)) };
        }
    }

    /// <summary>Asks again if a repeat has got a past slot. Its call would go too soon, or jump the line and delay all others.</summary>
    private async ValueTask<CallPermit> AskForUnusedSlotAsync(
        ThrottleRequest request, Func<ThrottleRequest, CancellationToken, ValueTask<Decision>> ask, CancellationToken cancellationToken)
    {
        var askedAt = clock.Now;
        var decision = await ask(IRemoteThrottle.Returnable(throttle, request), cancellationToken).ConfigureAwait(false);
        var permit = new CallPermit(throttle, decision, clock.Time) { MayShareId = request.Id is not null };
        var isRepeat = permit.MayShareId && decision is { IsAllowed: true, IsRepeated: true };
        if (!isRepeat || !decision.Rules.Any(answer => HasSlotBefore(answer, askedAt)))
        {
            return permit;
        }

        permit.MarkExpired();
        await permit.DisposeAsync().ConfigureAwait(false);
        var left = Ticks.ToTimeSpan(Math.Max(0, Ticks.Add(askedAt, request.MaxWait.Ticks) - clock.Now));
        decision = await ask(request with { MaxWait = left }, cancellationToken).ConfigureAwait(false);
        return new(throttle, decision, clock.Time) { MayShareId = true };
    }

    private static bool HasSlotBefore(RuleDecision answer, long instant) =>
        Lateness.IsTimed(answer) && answer.Rule.Limit is SpacingSpec && answer.Limiter.Grant.ValidAt < instant;

    /// <returns>The refusal of the longest pause; null if the permit may be used.</returns>
    private async Task<Decision?> ReturnIfPausedAsync(ThrottleRequest request, CallPermit permit, CancellationToken cancellationToken)
    {
        var mayStart = false;
        try
        {
            var enforced = permit.Decision.Rules.Where(answer => answer.Rule.Mode == RuleMode.Enforce);
            var reads = enforced.Select(answer => FindPauseAsync(request, answer.Rule, cancellationToken));
            var pauses = await Task.WhenAll(reads).ConfigureAwait(false);
            var longest = pauses.OfType<Decision>().MaxBy(pause => pause.RetryAfter);
            mayStart = longest is null;
            return longest;
        }
        finally
        {
            if (!mayStart)
            {
                await permit.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Asks one rule, because a read for the whole request leaves out the rules of all hosts.</summary>
    private async Task<Decision?> FindPauseAsync(ThrottleRequest request, Rule rule, CancellationToken cancellationToken)
    {
        try
        {
            var read = await throttle.PauseAsync(request with { Rule = rule.Id }, TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
            return read is { IsAllowed: false, Error: null, RetryAfter.Ticks: > 0 } ? read : null;
        }
        catch (Exception e) when (e is NotSupportedException or UnknownRuleException)
        {
            // The throttle cannot pause, or the rule was removed just now.
            return null;
        }
    }
}
