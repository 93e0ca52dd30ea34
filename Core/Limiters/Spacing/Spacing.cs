using System.Diagnostics;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// Allows one call in each interval; unused time is lost. A limited number of callers may reserve the next slots ahead. A reserved call
/// that comes later than its grace allows has lost its slot.
/// </summary>
/// <remarks>
/// <para>Granted instants are at least one interval apart, and at most <c>reservations</c> of them are in the future. A slot that is
/// returned before its instant is used again. If its caller is too late or crashes, it is not. <see cref="Limit"/> is 1. Permits without a
/// wait do not expire. Slots survive rule changes, and the new interval counts from each of them. So a shorter interval may place a later
/// call between two slots that were reserved under a longer one.</para>
/// <para><b>Starting calls.</b> If a call runs later than its granted instant, and the next one on time, the two calls are closer than the
/// interval. Callers can prevent that: they ask <see cref="Start"/> just before the call, and make the call within the stated grace or not
/// at all. Then their calls are at least an interval apart, whatever delays them, and wherever they crash. The next call may start one
/// interval after the latest instant at which the previous one can run. After <see cref="ReportStarted"/>, it is one interval after the
/// instant at which that call ran. The slots behind a late call move back. A permit that is started later than its grace has expired, even
/// if it was granted without a wait. Waiting for a late call in front does not cost a caller its slot. Callers that do not ask are spaced
/// by their granted instants.</para>
/// </remarks>
internal sealed class Spacing : ISpacedLimiter<SpacingState>
{
    /// <summary>The format of saved states without started calls.</summary>
    internal static readonly StateKind StateKind = new(6, "spacing");

    /// <summary>The format of saved states with a started call or moved slots.</summary>
    internal static readonly StateKind StartedKind = new(9, "spacing that has begun");

    private readonly long _intervalTicks;
    private readonly int _reservations;
    private readonly long _graceTicks;

    /// <summary>Creates a limiter that keeps calls at least <paramref name="intervalTicks"/> apart.</summary>
    /// <param name="intervalTicks">The interval in ticks, 1 µs to 400 days.</param>
    /// <param name="reservations">The most slots reserved ahead, 0 to <see cref="Limits.MaxReservations"/>.</param>
    /// <param name="graceTicks">How late a reserved call may be, 0 to the interval; null for a tenth of the interval, rounded down.</param>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range.</exception>
    public Spacing(long intervalTicks, int reservations, long? graceTicks = null)
    {
        _intervalTicks = Limits.CheckPeriod(intervalTicks, nameof(intervalTicks));
        _reservations = reservations is >= 0 and <= Limits.MaxReservations
            ? reservations
            : throw new ArgumentOutOfRangeException(
                nameof(reservations), reservations, $"reservations is {reservations}; use 0 to {Limits.MaxReservations}.");
        _graceTicks = graceTicks ?? (intervalTicks / 10);
        if (_graceTicks < 0 || _graceTicks > intervalTicks)
        {
            throw new ArgumentOutOfRangeException(
                nameof(graceTicks), graceTicks, $"graceTicks is {graceTicks}; use 0 to the interval, {intervalTicks}.");
        }
    }

    /// <inheritdoc/>
    public long Limit => 1;

    public long GraceTicks => _graceTicks;

    public long RetryInsteadOf(long waitTicks, long maxWaitTicks, int ahead) =>
        waitTicks <= maxWaitTicks && ahead < _reservations ? 0 : waitTicks;

    /// <remarks>Behind a started call, the caller will wait for its turn. It then needs a later slot.</remarks>
    public bool TryCountNow(ref SpacingState state, long permits, long now)
    {
        Pass(ref state, now);
        if (After(state.StartedAt) > state.Last)
        {
            return false;
        }

        Run(ref state, new(state.Last, state.Last));
        return true;
    }

    /// <summary>Reserves the next slot, however long the wait; null when too many are reserved already.</summary>
    public Slot? Reserve(ref SpacingState state, long now)
    {
        var decision = Acquire(ref state, 1, now, Ticks.Never);
        return decision.IsAllowed
            ? new Slot(decision.DelayTicks, decision.Grant.ValidAt, decision.Grant.ExpiresAt)
            : null;
    }

    /// <summary>Returns an unused slot.</summary>
    /// <returns>Whether another call can use the slot.</returns>
    public bool Return(ref SpacingState state, in Slot slot, long now) =>
        Return(ref state, new Grant(1, slot.ValidAt, slot.ExpiresAt), now);

    /// <inheritdoc/>
    public SpacingState Create(long now) =>
        new()
        {
            Last = now,
            LastRun = SpacingState.None,
            LastTold = SpacingState.None,
            PriorRun = SpacingState.None,
            Started = SpacingState.None,
            StartedAt = SpacingState.None,
            StartedBy = SpacingState.None,
            StartedBefore = SpacingState.None,
        };

    /// <inheritdoc/>
    public LimiterDecision Acquire(ref SpacingState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        if (cost is 0 or > 1)
        {
            return Decide(state, cost, now, maxWaitTicks);
        }

        Pass(ref state, now);
        var decision = Decide(state, cost, now, maxWaitTicks);
        if (!decision.IsAllowed)
        {
            return decision;
        }

        if (decision.DelayTicks == 0)
        {
            Run(ref state, new(decision.Grant.ValidAt, decision.Grant.ValidAt));
        }
        else
        {
            var at = decision.Grant.ValidAt;
            state.Slots.Insert(PlaceOf(state, at), new(at, at));
        }

        return decision;
    }

    /// <inheritdoc/>
    public LimiterDecision Peek(in SpacingState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        return Decide(state, cost, now, maxWaitTicks);
    }

    /// <inheritdoc/>
    public bool Return(ref SpacingState state, in Grant grant, long now)
    {
        if (grant.Permits <= 0)
        {
            return false;
        }

        Pass(ref state, now);
        var told = FindTold(state, grant.ValidAt);
        var place = state.Slots.FindIndex(s => s.Told == told);
        if (place >= 0)
        {
            state.Slots.RemoveAt(place);
            return true;
        }

        // A started call cannot be returned: it ran, or may still run.
        if (told != state.LastTold || told == state.Started || state.PriorRun == state.LastRun)
        {
            return false;
        }

        (state.LastRun, state.LastTold) = (state.PriorRun, state.PriorRun);
        return true;
    }

    /// <inheritdoc/>
    /// <remarks>Only one permit can be returned: that of the latest call.</remarks>
    public void GiveBack(ref SpacingState state, long permits, long now)
    {
        Limits.CheckCost(permits);
        if (permits > 0)
        {
            Pass(ref state, now);
            Return(ref state, new Grant(1, state.LastTold), now);
        }
    }

    /// <inheritdoc/>
    public StartAnswer Start(ref SpacingState state, in Grant grant, long lagTicks, long now)
    {
        Pass(ref state, now);
        var told = FindTold(state, grant.ValidAt);
        var isAgain = told == state.Started;
        var place = state.Slots.FindIndex(s => s.Told == told);
        var free = After(isAgain ? state.StartedBefore : state.StartedBy);
        var slot = place >= 0 ? state.Slots[place].At : told == state.LastTold ? state.LastRun : told;
        var from = Math.Max(Ticks.Add(slot, lagTicks), free);
        if (from > state.Last)
        {
            return StartAnswer.Wait(from - state.Last);
        }

        // The same caller asks again, because the answer was lost. If it was on time then, it still is.
        if (!isAgain && state.Last > Ticks.Add(from, _graceTicks))
        {
            return StartAnswer.Expired;
        }

        Debug.Assert(place < 0, "A slot that has come is no reservation any more.");
        state.StartedBefore = isAgain ? state.StartedBefore : state.StartedBy;
        (state.Started, state.StartedAt, state.StartedBy) = (told, state.Last, Math.Min(Ticks.Add(state.Last, _graceTicks), Ticks.MaxInstant));
        Move(ref state);
        return StartAnswer.Started(_graceTicks);
    }

    /// <inheritdoc/>
    public bool ReportStarted(ref SpacingState state, in Grant grant, long ranAt, long now)
    {
        Pass(ref state, now);
        if (FindTold(state, grant.ValidAt) != state.Started || state.StartedAt == SpacingState.None)
        {
            return false;
        }

        // The reported instant is never before the call. It can be long after it when the report took its time, but a started call runs
        // within its grace.
        state.StartedAt = state.StartedBy = Math.Clamp(ranAt, state.StartedAt, state.StartedBy);
        Move(ref state);
        return true;
    }

    /// <inheritdoc/>
    public SpacingState CarryOver(in SpacingState state, ILimiter<SpacingState> previous, OnChange onChange, long now)
    {
        if (onChange == OnChange.Reset)
        {
            return Create(Math.Max(now, state.Last));
        }

        var carried = state;
        carried.Slots = state.Slots.Copy();
        Pass(ref carried, now);
        return carried;
    }

    /// <inheritdoc/>
    public SpacingState CreateWith(long remaining, long now)
    {
        var state = Create(now);
        if (remaining < 1)
        {
            // The caller that got this permit may have started its call just now.
            Run(ref state, new(now, now));
            (state.StartedAt, state.StartedBy) = (now, Math.Min(Ticks.Add(now, _graceTicks), Ticks.MaxInstant));
        }

        return state;
    }

    /// <inheritdoc/>
    public bool IsFresh(in SpacingState state, long now) => ResetAfter(state, Math.Max(now, state.Last)) == 0;

    /// <inheritdoc/>
    /// <remarks>True when the reserved slots and the last two past ones are the same.</remarks>
    public bool IsAtLeastAsStrict(in SpacingState stored, in SpacingState actual, long now)
    {
        var seen = Math.Max(now, actual.Last);
        var (lastRun, priorRun, next) = RunsAt(actual, seen);
        var (storedLast, storedPrior, storedNext) = RunsAt(stored, seen);
        return (lastRun, priorRun) == (storedLast, storedPrior)
            && (actual.Started, actual.StartedAt, actual.StartedBy, actual.StartedBefore) == (stored.Started, stored.StartedAt, stored.StartedBy, stored.StartedBefore)
            && actual.Slots.EndsAs(stored.Slots, next, storedNext);
    }

    /// <inheritdoc/>
    public byte[] Save(in SpacingState state)
    {
        var isPlain = state.StartedBy == SpacingState.None && state.LastTold == state.LastRun && state.Slots.FindIndex(s => s.Told != s.At) < 0;
        var writer = new StateWriter(isPlain ? StateKind : StartedKind).Add(state.Last).Add(state.LastRun).Add(state.PriorRun).Add((long)state.Slots.Count);
        for (var i = 0; i < state.Slots.Count; i++)
        {
            writer.Add(state.Slots[i].At);
        }

        return isPlain ? writer.ToArray() : SaveStarted(writer, state);
    }

    /// <inheritdoc/>
    public SpacingState Restore(ReadOnlySpan<byte> saved)
    {
        var hasStarted = !saved.IsEmpty && saved[0] == StartedKind.Number;
        var reader = new StateReader(saved, hasStarted ? StartedKind : StateKind);
        var state = Create(reader.Instant());
        state.LastRun = state.LastTold = reader.Long(SpacingState.None, Ticks.MaxInstant);
        state.PriorRun = reader.Long(SpacingState.None, state.LastRun);
        var count = reader.Count(itemBytes: 8);
        var before = state.LastRun;
        for (var i = 0; i < count; i++)
        {
            before = reader.Long(before + 1, Ticks.MaxInstant);
            state.Slots.Add(new(before, before));
        }

        if (hasStarted)
        {
            RestoreStarted(ref reader, ref state);
        }

        reader.End();
        return state;
    }

    private static byte[] SaveStarted(StateWriter writer, in SpacingState state)
    {
        writer.Add(state.LastTold).Add(state.Started).Add(state.StartedAt).Add(state.StartedBy).Add(state.StartedBefore);
        for (var i = 0; i < state.Slots.Count; i++)
        {
            writer.Add(state.Slots[i].Told);
        }

        return writer.ToArray();
    }

    private static void RestoreStarted(ref StateReader reader, ref SpacingState state)
    {
        state.LastTold = reader.Long(SpacingState.None, state.LastRun);
        state.Started = reader.Long(SpacingState.None, Ticks.MaxInstant);
        state.StartedAt = reader.Long(SpacingState.None, Ticks.MaxInstant);
        state.StartedBy = reader.Long(state.StartedAt, Ticks.MaxInstant);
        state.StartedBefore = reader.Long(SpacingState.None, Ticks.MaxInstant);
        for (var i = 0; i < state.Slots.Count; i++)
        {
            state.Slots[i] = state.Slots[i] with { Told = reader.Long(0, state.Slots[i].At) };
        }
    }

    /// <summary>Returns the granted instant that a caller means. Its answer may have moved that a little, for a mark.</summary>
    private long FindTold(in SpacingState state, long named)
    {
        if (!InstantMarks.MayBeMoved(named))
        {
            return named;
        }

        var known = new List<long> { state.Started, state.LastTold };
        for (var i = 0; i < state.Slots.Count; i++)
        {
            known.Add(state.Slots[i].Told);
        }

        var meant = known.Where(told => named - told < _intervalTicks && InstantMarks.MayStandFor(named, told));
        return known.Contains(named) ? named : meant.FirstOrDefault(named);
    }

    private static void Run(ref SpacingState state, SpacingSlot slot) =>
        (state.PriorRun, state.LastRun, state.LastTold) = (state.LastRun, slot.At, slot.Told);

    /// <summary>Moves the slots that are due to the past.</summary>
    private static void Pass(ref SpacingState state, long now)
    {
        state.Last = Math.Max(now, state.Last);
        while (state.Slots.Count > 0 && state.Slots[0].At <= state.Last)
        {
            Run(ref state, state.Slots[0]);
            state.Slots.RemoveFirst();
        }
    }

    /// <summary>Returns the last two slots that will be due at an instant if nothing is returned, and the index of the next one.</summary>
    private static (long LastRun, long PriorRun, int Next) RunsAt(in SpacingState state, long seen)
    {
        var (last, prior) = (state.LastRun, state.PriorRun);
        var next = 0;
        for (; next < state.Slots.Count && state.Slots[next].At <= seen; next++)
        {
            (last, prior) = (state.Slots[next].At, last);
        }

        return (last, prior, next);
    }

    private static int PlaceOf(in SpacingState state, long slot)
    {
        var place = 0;
        while (place < state.Slots.Count && state.Slots[place].At < slot)
        {
            place++;
        }

        return place;
    }

    /// <summary>Moves the slots that are closer than an interval to the started call, and those behind them.</summary>
    private void Move(ref SpacingState state)
    {
        var from = After(state.StartedAt);
        for (var i = 0; i < state.Slots.Count && state.Slots[i].At < from && from <= Ticks.MaxInstant; i++)
        {
            state.Slots[i] = state.Slots[i] with { At = from };
            from = After(from);
        }
    }

    private LimiterDecision Decide(in SpacingState state, long cost, long now, long maxWaitTicks)
    {
        var seen = Math.Max(now, state.Last);
        var (slot, outstanding) = Earliest(state, seen);
        var wait = slot - seen;
        var remaining = wait == 0 ? 1 : 0;
        var resetAfter = ResetAfter(state, seen);
        if (cost > Limit)
        {
            return LimiterDecision.TooLarge(Limit, remaining, resetAfter);
        }

        if (cost == 0)
        {
            return LimiterDecision.Allowed(Limit, remaining, 0, resetAfter, new Grant(0, seen));
        }

        var isInTime = wait <= Math.Min(maxWaitTicks, Ticks.MaxInstant - seen) && outstanding < _reservations;
        if (wait > 0 && !isInTime)
        {
            return LimiterDecision.Refused(Limit, remaining, wait, resetAfter);
        }

        resetAfter = Math.Max(resetAfter, Ticks.Add(wait, _intervalTicks));
        return LimiterDecision.Allowed(
            Limit, 0, wait, resetAfter, new Grant(1, slot, wait == 0 ? Ticks.Never : Ticks.Add(slot, _graceTicks)));
    }

    /// <summary>Returns the first instant that is an interval away from every slot, and the number of future slots.</summary>
    private (long Slot, int Outstanding) Earliest(in SpacingState state, long seen)
    {
        var slot = Math.Max(seen, Math.Max(After(state.LastRun), After(state.StartedAt)));
        var outstanding = 0;
        var isFound = false;
        for (var i = 0; i < state.Slots.Count; i++)
        {
            var reserved = state.Slots[i].At;
            outstanding += reserved > seen ? 1 : 0;
            isFound |= Ticks.Add(slot, _intervalTicks) <= reserved;
            slot = isFound ? slot : Math.Max(slot, After(reserved));
        }

        return (slot, outstanding);
    }

    private long After(long run) => run == SpacingState.None ? 0 : Ticks.Add(run, _intervalTicks);

    private long ResetAfter(in SpacingState state, long seen)
    {
        var newest = state.Slots.Count > 0 ? state.Slots[state.Slots.Count - 1].At : state.LastRun;
        return Math.Max(0, After(Math.Max(newest, state.StartedBy)) - seen);
    }
}
