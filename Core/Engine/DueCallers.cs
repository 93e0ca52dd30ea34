using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>The last check before a caller that may wait goes: a pause or a block may have begun, or it may be late.</summary>
internal sealed class DueCallers(MonotonicClock clock, AllOrNone allOrNone, Pauses pauses, Blocks blocks, PaidCallers paid)
{
    // A caller that was answered sooner has not waited. A pause since then is like one that begins while its call is on the way.
    private const long LeastWaitTicks = 10 * TimeSpan.TicksPerMillisecond;

    private readonly Lateness _lateness = new(clock);
    private readonly LateRetries _retries = new(clock);
    private readonly UsualLateness _usual = new(clock, new Lateness(clock).LeastTicks);

    /// <summary>Checks a granted request whose instant has come, or whose caller will wait out its delay elsewhere.</summary>
    /// <returns>Whether the caller must ask again. It then has no permits. A long pause turns its answers into a refusal.</returns>
    public ValueTask<bool> MustAskAgainAsync(in ThrottleRequest asked, BucketRequests request, CancellationToken cancellationToken)
    {
        var waited = clock.Now - request.AskedAt;
        if (waited >= LeastWaitTicks && IsBlocked(asked, request))
        {
            return ReturnRefusedAsync(request);
        }

        if (asked.MissedAt != 0 && HasInstantAgain(request, asked.MissedAt))
        {
            var deadline = Ticks.Add(request.AskedAt, request.MaxWaitTicks);
            return paid.MustAskAgainAsync(asked, request, asked.MissedAt, deadline, cancellationToken);
        }

        var mayBePaused = pauses.MayExist && waited >= LeastWaitTicks;
        var mayBeLate = waited > _lateness.LeastTicks;
        var needsCheck = request.WaitUntilDue ? mayBePaused || mayBeLate : mayBeLate && IsAnswerSlow(request);
        if (needsCheck && !IsReplay(request))
        {
            return CheckAsync(asked, request, cancellationToken);
        }

        _usual.NotePunctual(request.Calls);
        return new(false);
    }

    /// <summary>Whether a repeat came after its instant. If it asked again, its id could expire, and it would pay twice.</summary>
    private static bool IsReplay(BucketRequests request) =>
        request.Once?.Granted is { IsAnyRepeated: true } && request.Answers.All(answer => answer.Value.Grant.ValidAt <= request.AskedAt);

    /// <summary>Whether a late caller has got the instant that it has missed, because another call of its id keeps that.</summary>
    private static bool HasInstantAgain(BucketRequests request, long missedAt)
    {
        var timed = request.Where(place => request.Calls[place].IsTimed && request.PermitsOf(place) > 0);
        var repeated = timed.FindAll(place => request.Once?.IsRepeated(request.Calls[place]) == true);
        return repeated.Exists(place => request.Answers[place].Value.Grant.ValidAt <= missedAt);
    }

    private bool IsBlocked(in ThrottleRequest asked, BucketRequests request) =>
        request.Calls.Length > 0 && blocks.Stop(asked, request.Calls);

    private async ValueTask<bool> ReturnRefusedAsync(BucketRequests request)
    {
        var overdue = _lateness.FindOverdue(request, DueAtOf(request));
        await allOrNone.ReturnAllAsync(request, WithdrawCause.Refused, overdue).ConfigureAwait(false);
        return true;
    }

    /// <summary>Whether a delay would end long after the granted instant. It trusts the clock of this process.</summary>
    private bool IsAnswerSlow(BucketRequests request)
    {
        var goesAt = Ticks.Add(clock.Now, request.DelayTicks);
        var timed = request.Where(place => request.Calls[place].IsTimed && request.PermitsOf(place) > 0);
        return timed.Exists(place => goesAt - request.Answers[place].Value.Grant.ValidAt > _lateness.LeastTicks);
    }

    private async ValueTask<bool> CheckAsync(ThrottleRequest asked, BucketRequests request, CancellationToken cancellationToken)
    {
        var granted = request.Where(place => request.Answers[place].IsGranted());
        var pausable = granted.FindAll(place => Pauses.CanPause(request.Calls[place]));
        var readAt = clock.Now;
        var levels = await ReadAsync(request, pausable).ConfigureAwait(false);

        // After a stall, news of a block arrives only with this answer.
        if (IsBlocked(asked, request))
        {
            return await ReturnRefusedAsync(request).ConfigureAwait(false);
        }

        var isPaused = Pauses.TicksLeftOf(levels) > 0;
        if (isPaused && !request.WaitUntilDue)
        {
            // The delay may outlast the pause.
            return false;
        }

        if (isPaused)
        {
            await allOrNone.ReturnAsync(request, granted).ConfigureAwait(false);
            return request.Once is null || await WaitOutPauseAsync(request, pausable, levels, cancellationToken).ConfigureAwait(false);
        }

        List<int> late = [.. pausable.Where((place, i) => IsLate(request, place, levels[i], readAt))];
        if (late.Count == 0)
        {
            return false;
        }

        return await LeaveInstantAsync(asked, request, late, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Whether the late caller must ask again. If not, it has had a new turn or a refusal.</returns>
    private async Task<bool> LeaveInstantAsync(
        ThrottleRequest asked, BucketRequests request, List<int> late, CancellationToken cancellationToken)
    {
        var missedAt = late.Max(place => request.Answers[place].Value.Grant.ValidAt);
        var paysOnce = await TryWithdrawExpiredAsync(request).ConfigureAwait(false);
        if (!paysOnce)
        {
            var deadline = Ticks.Add(clock.Now, NewTurns.LongestWaitTicks);
            return await paid.MustAskAgainAsync(asked, request, missedAt, deadline, cancellationToken).ConfigureAwait(false);
        }

        request.Once?.MissedAt = missedAt;
        await allOrNone.ReturnAllAsync(request, WithdrawCause.Refused, late).ConfigureAwait(false);
        return true;
    }

    /// <summary>Asking again at once could pass the pause, because another call with the same id may still have the permits.</summary>
    /// <returns>False if the pause refuses the request.</returns>
    private async ValueTask<bool> WaitOutPauseAsync(
        BucketRequests request, List<int> places, Answer<LimiterDecision>[] levels, CancellationToken cancellationToken)
    {
        while (Pauses.TicksLeftOf(levels) > 0)
        {
            foreach (var (place, level) in places.Zip(levels).Where(read => read.Second.IsAnswered))
            {
                request.Answers[place] = level;
            }

            if (!await pauses.MustAskAgainAsync(request, cancellationToken).ConfigureAwait(false))
            {
                return false;
            }

            levels = await ReadAsync(request, places).ConfigureAwait(false);
        }

        return true;
    }

    private Task<Answer<LimiterDecision>[]> ReadAsync(BucketRequests request, List<int> places) =>
        pauses.ReadLevelsAsync(places.Select(place => request.Calls[place]), CancellationToken.None);

    private bool IsLate(BucketRequests request, int place, in Answer<LimiterDecision> level, long readAt)
    {
        var call = request.Calls[place];
        var granted = request.Answers[place].Value;
        var failsOpen = !level.IsAnswered && !level.Stops(call.Rule);
        var wouldGetSameInstant = request.Once?.IsRepeated(call) == true && granted.Grant.ValidAt <= request.AskedAt;
        if (!call.IsTimed || granted.Grant.Permits == 0 || failsOpen || wouldGetSameInstant)
        {
            return false;
        }

        // The bucket's clock measures the time until the read. A caller whose own clock is ahead thus does not look late.
        var now = clock.Now;
        var goesAfterRead = Ticks.Add(level.Value.Grant.ValidAt, request.DelayTicks);
        var untilRead = level.IsAnswered ? Math.Max(0, goesAfterRead - granted.Grant.ValidAt) : 0;

        // After a pause, a silo of 0.4.0 reports a time in the future. The caller's own clock bounds that error.
        var atMost = Ticks.Add(now, request.DelayTicks) - Math.Max(request.AskedAt, granted.Grant.ValidAt);
        var lateTicks = Math.Min(untilRead + (now - readAt), atMost);
        var unusualTicks = lateTicks - _usual.Note(call, lateTicks);
        return unusualTicks > _lateness.ToleranceOf(call.Rule.Limit)
            && _retries.TryBegin(granted, level.Value.Remaining, mayBeLateAgain: _usual.WasLateAt(call, request.AskedAt));
    }

    /// <returns>False if the request stays charged, so that it would pay twice.</returns>
    private ValueTask<bool> TryWithdrawExpiredAsync(BucketRequests request) =>
        request.Once?.TryWithdrawExpiredAsync(PaidCallsOf(request), lateTicks: clock.Now - DueAtOf(request)) ?? new(true);

    private static IEnumerable<BucketCall> PaidCallsOf(BucketRequests request) =>
        request.Calls.Where((_, place) => request.PermitsOf(place) > 0);

    /// <summary>A caller takes its leases when it wakes, so their time would hide a stall.</summary>
    private static long DueAtOf(BucketRequests request)
    {
        var booked = request.Answers.Where((_, place) => !request.Calls[place].IsLeased);
        return booked.Select(answer => answer.Value.Grant.ValidAt).Append(request.AskedAt).Max();
    }
}
