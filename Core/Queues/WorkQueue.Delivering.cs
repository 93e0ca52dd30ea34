using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <content>
/// Deliveries. An engine calls <see cref="TryPrepare"/>, gets a connection and other permits, and then calls <see cref="Start"/> and
/// <see cref="EndPreparation"/>. Only one start is prepared at a time, so starts keep their order and their pace, however long each waits.
/// </content>
public sealed partial class WorkQueue
{
    // An item whose slot came in time must not expire in the moment that its start takes.
    private const long PreparationLeeway = Ticks.PerSecond;

    private Preparation? _preparation;

    // The attempts that run, or whose end is not stored yet. A crash repeats no more than these.
    private int _places;
    private bool _hasReportedSlowness;

    /// <summary>Whether a start is being prepared, or an attempt has not freed its place.</summary>
    internal bool IsBusy => _preparation is not null || _places > 0;

    /// <summary>Whether an attempt has not freed its place.</summary>
    internal bool HasOpenAttempts => _places > 0;

    /// <summary>Starts the next attempt, if one is due. Call <see cref="End"/> when it has ended.</summary>
    /// <param name="slots">Provides new delivery slots for lost ones.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <returns>The item to deliver, or null when none is due. <see cref="WakeAt"/> then tells when to ask again.</returns>
    public WorkItem? Next(IWorkSlots slots, long now)
    {
        ArgumentNullException.ThrowIfNull(slots);
        if (!TryPrepare(slots, now))
        {
            return null;
        }

        var item = Start(now);
        EndPreparation(now);
        WakeAt = Ticks.Never;
        PlanExpiries(now);
        return item;
    }

    /// <summary>Reports the end of the current attempt.</summary>
    /// <param name="result">The result.</param>
    /// <param name="attempts">The maximum number of attempts, 1 or more.</param>
    /// <param name="backoffTicks">The time before another attempt, in ticks.</param>
    /// <param name="now">The current time in ticks.</param>
    /// <exception cref="InvalidOperationException">There is no current attempt.</exception>
    public void End(in WorkResult result, int attempts, long backoffTicks, long now)
    {
        if (!IsDelivering)
        {
            throw new InvalidOperationException("No attempt is under way.");
        }

        EndAttempt(Line[0], result, attempts, backoffTicks, now);
        FreePlace();
    }

    /// <summary>Cancels the current attempt for a reason outside of the work, so that it does not count.</summary>
    public void Abandon()
    {
        if (IsDelivering)
        {
            AbandonAttempt(Line[0]);
            FreePlace();
        }
    }

    /// <summary>Does all that is due, and sets <see cref="WakeAt"/>.</summary>
    /// <returns>Whether a slot was used for a start, which the caller must prepare now.</returns>
    internal bool TryPrepare(IWorkSlots slots, long now)
    {
        WakeAt = Ticks.Never;
        ExpireOld(now);
        Slots.Follow(slots, WantedSlots, now);
        var isDue = TryUseSlot(slots, now);
        Slots.GiveBackSurplus(slots, WantedSlots, now);
        PlanExpiries(now);
        return isDue;
    }

    /// <summary>Whether the start that is being prepared has become useless, as after a cancellation, a pause or an edit.</summary>
    internal bool IsPreparedInVain(long now) =>
        _preparation is { HasItem: false } preparation && (preparation.Delivery != _delivery || FindNext(now).At > now);

    /// <summary>Gives the prepared start to the first item that may go; null if there is none any more.</summary>
    internal WorkItem? Start(long now)
    {
        ExpireOld(now);
        if (IsPreparedInVain(now))
        {
            return null;
        }

        var place = FindNext(now).Place;
        var item = Line[place] with { Attempts = Line[place].Attempts + 1 };
        if (item.WaitingState == WorkState.Returned)
        {
            item = item with { EnqueuedAt = now, FailedAt = 0 };
        }

        Line[place] = item;
        _ledger.Move(item, WorkState.Delivering);
        _preparation = _preparation!.Value with { HasItem = true };
        _places++;
        return item;
    }

    /// <summary>Notes that the prepared attempt runs from now on, or was given up.</summary>
    internal void EndPreparation(long now)
    {
        if (_preparation is { HasItem: true } preparation)
        {
            Slots.NoteStart(now);
            Pace.AddPreparation(now - preparation.Since);
        }
        else if (ExplainObstacle() is { } obstacle)
        {
            OnSlow?.Invoke(obstacle);
        }

        _preparation = null;
    }

    /// <summary>Reports the end of an attempt. Call <see cref="FreePlace"/> when that is stored.</summary>
    internal void EndAttempt(WorkItem item, in WorkResult result, int attempts, long backoffTicks, long now)
    {
        var place = Line.PlaceOf(item.Id);
        var pauseTicks = result is { IsRateLimited: true, RetryAfter.Ticks: 0 } ? backoffTicks : result.RetryAfter.Ticks;
        if (result.Kind == WorkResultKind.Done)
        {
            _ledger.Deliver(Line.RemoveAt(place), now);
            _counts.Delivered++;
        }
        else if (result.Kind == WorkResultKind.Retry && item.Attempts < attempts)
        {
            Line[place] = item with { NotBefore = Ticks.Add(now, backoffTicks), LastError = Cut(result.Reason) };
            _ledger.Move(item, WorkState.Waiting);
            _counts.Retried++;
            Pause(Math.Min(pauseTicks, backoffTicks), now);
            OnFailure?.Invoke(WorkFailureKind.Retried, Line[place], result.Exception);
        }
        else
        {
            // The receiver's pause also holds for the next item. Otherwise a whole backlog could fail against it.
            Pause(Math.Min(pauseTicks, _spec.MaxAgeTicks ?? Ticks.Never), now);
            KeepFailed(WorkFailureKind.Failed, Line.RemoveAt(place), result.Reason, result.Exception, now);
            _counts.Failed++;
        }
    }

    /// <summary>Takes an interrupted attempt back. <see cref="FreePlace"/> must follow.</summary>
    internal void AbandonAttempt(WorkItem item)
    {
        Line[Line.PlaceOf(item.Id)] = item with { Attempts = item.Attempts - 1 };
        _ledger.Move(item, WorkState.Waiting);
    }

    /// <summary>Lets another attempt start in the place of one that has ended.</summary>
    /// <param name="deliveredInTicks">The time for which a successful attempt has held the place; null for any other.</param>
    internal void FreePlace(long? deliveredInTicks = null)
    {
        _places--;
        if (deliveredInTicks is { } ticks)
        {
            Pace.AddDelivery(ticks);
            ReportSlowness();
        }
    }

    /// <summary>Ends the receiver's pause, and the backoff of each item.</summary>
    /// <returns>Whether there was any.</returns>
    internal bool Resume(long now)
    {
        var wasHeld = _pausedUntil > now;
        _pausedUntil = 0;
        for (var place = 0; place < Line.Front; place++)
        {
            wasHeld |= Line[place].NotBefore > now;
            Line[place] = Line[place] with { NotBefore = 0 };
        }

        return wasHeld;
    }

    private static string? Cut(string? reason) => reason is null ? null : ShownText.Cut(reason, 500);

    private bool TryUseSlot(IWorkSlots slots, long now)
    {
        while (true)
        {
            ReturnLetters(slots, now);
            if (_preparation is not null || _places >= _delivery.Concurrency)
            {
                return false;
            }

            var (place, mayGoAt) = FindNext(now);
            var goesAt = mayGoAt > now ? mayGoAt : Slots.NextAt(slots, WantedSlots, now);
            if (goesAt > now)
            {
                WakeBy(goesAt);
                return false;
            }

            if (Slots.Line.First <= Line[place].LatestSlot(_spec.MaxAgeTicks))
            {
                Slots.UseFirst();
                _preparation = new(now, _delivery, HasItem: false);
                return true;
            }

            Expire(place, now);
        }
    }

    /// <summary>Returns the item that goes next, and the earliest instant for that; <see cref="Ticks.Never"/> if none may go.</summary>
    private (int Place, long At) FindNext(long now)
    {
        var next = (Place: -1, At: Ticks.Never);
        var candidates = _delivery.Concurrency == 1 ? Math.Min(1, Length) : Length;
        for (var place = 0; place < candidates && next.At > now && !_delivery.Paused; place++)
        {
            if (Line[place].NotBefore < next.At && !IsDeliveringAt(place))
            {
                next = (place, Line[place].NotBefore);
            }
        }

        return (next.Place, Math.Max(next.At, _pausedUntil));
    }

    private bool IsDeliveringAt(int place) => place < Line.Front && _ledger.StateOf(Line[place].Id) == WorkState.Delivering;

    /// <summary>Returns the place of the oldest item in <see cref="WorkState.Waiting"/>; -1 if there is none.</summary>
    private int FirstWaiting()
    {
        for (var place = 0; place < Length; place++)
        {
            if (Line[place].WaitingState == WorkState.Waiting && !IsDeliveringAt(place))
            {
                return place;
            }
        }

        return -1;
    }

    private void Pause(long ticks, long now)
    {
        if (ticks > 0)
        {
            _pausedUntil = Math.Max(_pausedUntil, Ticks.Add(now, ticks));
        }
    }

    private void ReportSlowness()
    {
        var isBehind = Pace.WaitBehind(Waiting, 0, _delivery.Concurrency) - ((Int128)Waiting * _spec.IntervalTicks) > Ticks.PerSecond;
        if (isBehind && !_hasReportedSlowness && Pace.ExplainConcurrency(_spec, _delivery) is { } reason)
        {
            _hasReportedSlowness = true;
            OnSlow?.Invoke(reason);
        }

        _hasReportedSlowness &= Waiting > 0;
    }

    /// <summary>Moves the items that are too old for every slot that can still come to the dead letters.</summary>
    private void ExpireOld(long now)
    {
        while (NextExpiry() <= now)
        {
            Expire(FirstWaiting(), now);
        }
    }

    private long NextExpiry()
    {
        if (_spec.MaxAgeTicks is null || _ledger.CountOf(WorkState.Waiting) == 0)
        {
            return Ticks.Never;
        }

        var leeway = _preparation is { HasItem: false } ? PreparationLeeway : 0;
        return Ticks.Add(Line[FirstWaiting()].LatestSlot(_spec.MaxAgeTicks), _spec.IntervalTicks + leeway + 1);
    }

    private void Expire(int place, long now)
    {
        var item = RemoveWaiting(place);
        var reason = $"It was not delivered within the max-age of {Durations.Format(_spec.MaxAgeTicks!.Value)}.";
        reason = item.LastError is null ? reason : $"{reason} Last attempt: {item.LastError}";
        KeepFailed(WorkFailureKind.Expired, item, reason, null, now);
        _counts.Expired++;
    }

    /// <summary>Makes sure that the owner is called when an item or a dead letter is too old, even if nothing else is due.</summary>
    private void PlanExpiries(long now)
    {
        DropOldLetters(now);
        WakeBy(NextExpiry());
    }

    private void WakeBy(long instant) => WakeAt = Math.Min(WakeAt, instant);

    /// <summary>A start whose slot was used, and that does not run yet.</summary>
    /// <param name="Since">The instant at which the slot was used.</param>
    /// <param name="Delivery">The settings at that instant.</param>
    /// <param name="HasItem">Whether its item is chosen.</param>
    private readonly record struct Preparation(long Since, Delivery Delivery, bool HasItem);
}
