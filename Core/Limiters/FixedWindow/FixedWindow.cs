using System.Numerics;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// Limits the permits in each window. Windows are aligned to the Unix epoch or to the calendar, or start when they are first used.
/// </summary>
/// <remarks>
/// A window never holds more permits than the limit. But an interval of the same length that spans two windows can hold up to twice the
/// limit. If that matters, use <see cref="SlidingLog"/> or <see cref="SlidingWindow"/>. A call that is too large for the rest of a window
/// may reserve permits in the next one. The rest of the current window is then lost, so that nobody overtakes the call. Permits can be
/// returned only while their window is the one being filled.
/// </remarks>
internal sealed class FixedWindow : WindowLimiter<FixedWindowState>, ILimiter<FixedWindowState>, ICountingLimiter<FixedWindowState>
{
    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(3, "fixed window");

    private readonly WindowGrid _grid;

    /// <summary>Creates a limiter for windows of a fixed length.</summary>
    /// <param name="limit">1 to <see cref="Limits.MaxPermits"/>.</param>
    /// <param name="windowTicks">The length of a window in ticks, 1 µs to 400 days.</param>
    /// <param name="anchor">Where the windows start.</param>
    /// <exception cref="ArgumentOutOfRangeException">A number is out of range.</exception>
    public FixedWindow(long limit, long windowTicks, WindowAnchor anchor = WindowAnchor.Epoch)
        : this(limit, anchor == WindowAnchor.FirstUse ? new FirstUseGrid(windowTicks) : new FixedGrid(windowTicks))
    {
    }

    /// <summary>Creates a limiter for calendar windows.</summary>
    /// <param name="limit">1 to <see cref="Limits.MaxPermits"/>.</param>
    /// <param name="unit">The calendar unit, a minute to a year.</param>
    /// <param name="zone">The time zone that determines midnight.</param>
    /// <param name="weekStart">The first day of a week.</param>
    /// <exception cref="ArgumentOutOfRangeException">The limit is out of range.</exception>
    public FixedWindow(long limit, CalendarUnit unit, TimeZoneInfo zone, DayOfWeek weekStart = DayOfWeek.Monday)
        : this(limit, new CalendarGrid(unit, zone, weekStart))
    {
    }

    private FixedWindow(long limit, WindowGrid grid)
        : base(limit) => _grid = grid;

    /// <inheritdoc/>
    public FixedWindowState Create(long now) => new() { Last = now, Start = _grid.At(now).Start };

    /// <inheritdoc/>
    public bool Return(ref FixedWindowState state, in Grant grant, long now)
    {
        if (grant.Permits <= 0)
        {
            return false;
        }

        state = At(state, now);
        if (_grid.At(Math.Min(grant.ValidAt, Ticks.MaxInstant), state.Start).Start != state.Start || state.Used == 0)
        {
            return false;
        }

        state.Used -= Math.Min(state.Used, grant.Permits);
        while (state.Used == 0 && state.Start > state.Last)
        {
            // The last reservation of a future window was returned, so the window before it is filled again. The windows before that count
            // as full.
            state = state with { Start = _grid.At(state.Start - 1, state.Start).Start, Used = state.UsedBefore, UsedBefore = Limit };
        }

        return true;
    }

    /// <inheritdoc/>
    public void GiveBack(ref FixedWindowState state, long permits, long now)
    {
        Limits.CheckCost(permits);
        state = At(state, now);
        state.Used -= Math.Min(state.Used, permits);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// The used permits are kept. If the limit rises, the difference is available at once. If it falls below the used permits, calls are
    /// refused until the window ends. If the length of the windows changes, the used permits count in the new window that contains the one
    /// being filled. If permits are reserved ahead, the windows from now on count as well, as far as the new window contains them; all but
    /// the last count as full. A window that started at its first use keeps its start. If it would have ended by now under the new length,
    /// the bucket is fresh.
    /// </remarks>
    public FixedWindowState CarryOver(in FixedWindowState state, ILimiter<FixedWindowState> previous, OnChange onChange, long now)
    {
        var old = (FixedWindow)previous;
        var before = old.At(state, now);
        if (onChange == OnChange.Reset || (_grid.IsFromFirstUse && old._grid.IsFromFirstUse && _grid.At(before.Start).End <= before.Last))
        {
            return Create(before.Last);
        }

        var start = _grid.At(Math.Max(before.Last, before.Start), before.Start).Start;
        var isSameBefore = before.Start > before.Last && start == before.Start
            && _grid.At(start - 1, start).Start == old._grid.At(start - 1, before.Start).Start;
        var used = old.UsedFrom(start, before);
        var isScaled = onChange == OnChange.Proportional;
        return new()
        {
            Last = before.Last,
            Start = start,
            Used = isScaled ? Scale(used, Limit, old.Limit) : (long)BigInteger.Min(Limits.MaxPermits, used),
            UsedBefore = !isSameBefore ? Limit : isScaled ? Scale(before.UsedBefore, Limit, old.Limit) : before.UsedBefore,
        };
    }

    /// <summary>
    /// Returns the permits in the window being filled. If that is a future window, those taken from an instant on in the windows before it
    /// are added.
    /// </summary>
    private BigInteger UsedFrom(long instant, in FixedWindowState state)
    {
        BigInteger used = state.Used;
        if (state.Start <= state.Last)
        {
            return used;
        }

        // Reservations are due when their window starts. The permits of the current window were taken before now.
        var before = _grid.At(state.Start - 1, state.Start).Start;
        used += Math.Max(before, state.Last) >= instant ? state.UsedBefore : 0;
        var (start, end) = _grid.At(Math.Max(instant, state.Last), state.Start);
        var first = start >= instant || state.Last >= instant ? start : end;
        var length = state.Start - before;
        return used + ((BigInteger)Limit * ((Math.Max(0, before - first) + length - 1) / length));
    }

    /// <inheritdoc/>
    public FixedWindowState CreateWith(long remaining, long now) =>
        Create(now) with { Used = Limit - Math.Clamp(remaining, 0, Limit) };

    /// <inheritdoc/>
    public bool IsFresh(in FixedWindowState state, long now)
    {
        var at = At(state, now);
        return at.Used == 0 && at.Start <= at.Last;
    }

    /// <inheritdoc/>
    public bool TrySpendAhead(ref FixedWindowState state, long permits, long now)
    {
        state = At(state, now);
        state.Used += Math.Min(permits, Math.Max(0, Limit - state.Used));
        return true;
    }

    /// <inheritdoc/>
    /// <remarks>Windows that start with their first use do not support it, because they would start with the taking instead.</remarks>
    public long PrefetchTicks(in FixedWindowState state, long now)
    {
        var last = Math.Max(now, state.Last);
        return _grid.IsFromFirstUse ? 0 : _grid.At(last).End - last;
    }

    /// <inheritdoc/>
    /// <remarks>True while both fill the same window, and the stored one has used at least as much of it.</remarks>
    public bool IsAtLeastAsStrict(in FixedWindowState stored, in FixedWindowState actual, long now)
    {
        var ours = At(actual, now);
        var theirs = At(stored, ours.Last);
        return theirs.Start == ours.Start
            && theirs.Used >= ours.Used
            && (ours.Start <= ours.Last || theirs.UsedBefore >= ours.UsedBefore);
    }

    /// <inheritdoc/>
    public byte[] Save(in FixedWindowState state) =>
        new StateWriter(StateKind).Add(state.Last).Add(state.Start).Add(state.Used).Add(state.UsedBefore).ToArray();

    /// <inheritdoc/>
    public FixedWindowState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var state = new FixedWindowState
        {
            Last = reader.Instant(),
            Start = reader.Instant(),
            Used = reader.Long(0, Limits.MaxPermits),
            UsedBefore = reader.Long(0, Limits.MaxPermits),
        };
        reader.End();

        // The length of the windows may have changed since. The used permits count in the window that contains the saved instant.
        return state with { Start = _grid.At(Math.Max(state.Start, state.Last), state.Start).Start };
    }

    public long UsedOf(in FixedWindowState state, long now)
    {
        var at = At(state, now);
        return Math.Max(at.Used, Limit - Remaining(at));
    }

    public bool TryCount(ref FixedWindowState state, long permits, long now)
    {
        state = At(state, now);
        state.Used = Math.Min(Limits.MaxPermits, state.Used + permits);
        return true;
    }

    /// <summary>Scales a count from the old limit to the new one, rounded up, so that no used permit is lost.</summary>
    internal static long Scale(BigInteger count, long limit, long oldLimit) =>
        (long)BigInteger.Min(Limits.MaxPermits, ((count * limit) + oldLimit - 1) / oldLimit);

    private protected override long Last(in FixedWindowState state) => state.Last;

    private protected override FixedWindowState At(in FixedWindowState state, long now)
    {
        if (now <= state.Last)
        {
            return Unused(state) ? state with { Start = state.Last } : state;
        }

        var start = _grid.IsFromFirstUse && !Unused(state) && _grid.At(state.Start).End > now ? state.Start : _grid.At(now).Start;
        return start > state.Start ? new() { Last = now, Start = start } : state with { Last = now };
    }

    private protected override LimiterDecision Decide(ref FixedWindowState state, long cost, long maxWaitTicks)
    {
        if (cost > Limit)
        {
            return LimiterDecision.TooLarge(Limit, Remaining(state), ResetAfter(state));
        }

        if (cost == 0)
        {
            return LimiterDecision.Allowed(Limit, Remaining(state), 0, ResetAfter(state), new Grant(0, state.Last));
        }

        var fits = cost <= Limit - state.Used;
        var start = fits ? state.Start : _grid.At(state.Start, state.Start).End;
        var wait = Math.Max(0, start - state.Last);
        if (wait > Math.Min(maxWaitTicks, Ticks.MaxInstant - state.Last) && wait > 0)
        {
            return LimiterDecision.Refused(Limit, Remaining(state), wait, ResetAfter(state));
        }

        state = fits
            ? state with { Used = state.Used + cost }
            : state with { Start = start, Used = cost, UsedBefore = state.Used };
        return LimiterDecision.Allowed(Limit, Remaining(state), wait, ResetAfter(state), new Grant(cost, state.Last + wait));
    }

    /// <summary>Whether no window has started, because windows start when they are first used.</summary>
    private bool Unused(in FixedWindowState state) => _grid.IsFromFirstUse && state.Used == 0 && state.Start <= state.Last;

    private long Remaining(in FixedWindowState state) => state.Start > state.Last ? 0 : Math.Max(0, Limit - state.Used);

    private long ResetAfter(in FixedWindowState state)
    {
        if (state.Used > 0)
        {
            return _grid.At(state.Start, state.Start).End is var end && end == Ticks.Never ? Ticks.Never : end - state.Last;
        }

        return Math.Max(0, state.Start - state.Last);
    }
}
