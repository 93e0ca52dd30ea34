using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Time;

namespace Throttle.Core.Engine;

/// <summary>Books the permits of one request, which has no leases, for the first instant at which all of its buckets have room.</summary>
/// <remarks>
/// The bucket with the longest wait chooses an instant, and the others are asked for exactly that one. If one has no room then, all
/// permits go back, and that bucket chooses a later instant. Only durations are sent, so clocks may differ.
/// </remarks>
internal sealed class InstantSearch(IBuckets buckets, MonotonicClock clock, AllOrNone allOrNone, Lateness lateness, BucketRequests request)
{
    private readonly long _deadline = Ticks.Add(request.AskedAt, request.MaxWaitTicks);

    // No earlier instant is possible.
    private long _instant;

    // The call that chooses the instant; -1 for the first one.
    private int _choosing = -1;

    /// <summary>Answers the request. A call that has failed keeps its answer, because it has used its time.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (await LookAsync(cancellationToken).ConfigureAwait(false) && await BookInTurnAsync(cancellationToken).ConfigureAwait(false))
        {
            request.ShortenDelays(_instant - clock.Now);
            return;
        }

        await allOrNone.ShowLevelsAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Without a turn, another process could book a later instant first, which would spoil this one and leave a gap.</summary>
    private async Task<bool> BookInTurnAsync(CancellationToken cancellationToken)
    {
        using var turn = await new OtherProcesses(buckets, clock).TakeSearchTurnAsync(request, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        while (!await BookAsync(cancellationToken).ConfigureAwait(false))
        {
            if (!TryMoveOn() || !await LookAsync(cancellationToken).ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Asks each bucket for its own wait. A full queue or a lockout refuses here.</summary>
    /// <returns>Whether all could grant the request in time.</returns>
    private async Task<bool> LookAsync(CancellationToken cancellationToken)
    {
        request.Chains?.Restart();
        await allOrNone.PeekAsync(request.From(clock.Now), cancellationToken).ConfigureAwait(false);
        if (request.IsStopped)
        {
            return false;
        }

        var timed = TimedPlaces();
        if (_instant == 0 && timed.Count > 0)
        {
            _choosing = timed.MaxBy(DelayOf);
        }

        // The choosing bucket knows its instant more exactly than an answer that has travelled.
        var delay = request.Where(place => place != _choosing).Select(DelayOf).Append(request.Chains?.DelayTicks ?? 0).Max();
        _instant = Math.Max(_instant, Ticks.Add(clock.Now, delay));
        return true;
    }

    /// <returns>Whether all buckets have granted the same instant. If not, none holds permits.</returns>
    private async Task<bool> BookAsync(CancellationToken cancellationToken)
    {
        request.Chains?.Restart();
        var taken = new List<int>();
        var isBooked = false;
        try
        {
            isBooked = await BookTimedAsync(taken, cancellationToken).ConfigureAwait(false)
                && await TakeRestAsync(cancellationToken).ConfigureAwait(false);
            return isBooked;
        }
        finally
        {
            if (!isBooked)
            {
                var isRefused = request.IsStopped && !request.HasFailure;
                var cause = isRefused ? WithdrawCause.Refused : WithdrawCause.Failed;
                var overdue = lateness.FindOverdue(request, _instant);
                await allOrNone.ReturnUnusedAsync(request, taken, cause, overdue).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> BookTimedAsync(List<int> taken, CancellationToken cancellationToken)
    {
        foreach (var place in TimedPlaces().OrderBy(place => place != _choosing))
        {
            var now = clock.Now;
            var notBefore = Math.Max(0, _instant - now);
            var maxWait = taken.Count == 0 ? Math.Max(notBefore, _deadline - now) : notBefore;
            var booking = buckets.BookAsync(request.Calls[place], notBefore, maxWait, request.Once, cancellationToken);
            request.Answers[place] = await booking.ConfigureAwait(false);
            if (request.Stops(place))
            {
                return false;
            }

            if (request.Answers[place].IsGranted())
            {
                taken.Add(place);
            }

            if (DelayOf(place) > notBefore)
            {
                _instant = Ticks.Add(clock.Now, DelayOf(place));
            }
        }

        return true;
    }

    /// <summary>Charges the balances, and lets the overflow chains pay.</summary>
    private async Task<bool> TakeRestAsync(CancellationToken cancellationToken)
    {
        var places = request.Where(place => request.Answers[place].Error is null && !request.Calls[place].IsTimed);
        var rest = request.Only(places) with { Chains = request.Chains, BookedFor = _instant };

        // After a pause, a balance can make its callers wait, too.
        var now = clock.Now;
        rest = rest with { AskedAt = now, MaxWaitTicks = Math.Max(Pause.ShortestWaitTicks, _instant - now) };
        await allOrNone.AcquireAsync(rest, cancellationToken).ConfigureAwait(false);
        request.CopyAnswers(rest.Answers, places);
        return !rest.IsStopped;
    }

    /// <summary>Goes to the instant at which the refusing bucket has room.</summary>
    /// <returns>False if the refusal is final.</returns>
    private bool TryMoveOn()
    {
        _choosing = request.Where(request.Stops).FirstOrDefault(-1);
        var refusal = _choosing >= 0 ? request.Answers[_choosing] : request.Chains!.Refusal!.Value;
        var next = Ticks.Add(clock.Now, refusal.Value.RetryAfterTicks);
        if (refusal.Value.RetryAfterTicks == 0 || next <= _instant || next > _deadline)
        {
            return false;
        }

        _instant = next;
        return true;
    }

    private List<int> TimedPlaces() => request.Where(place => request.Answers[place].Error is null && request.Calls[place].IsTimed);

    private long DelayOf(int place) => request.Answers[place].Value.DelayTicks;
}
