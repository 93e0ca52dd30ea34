using System.Text;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>Limits the permits in each month, which starts on the billing day of the key.</summary>
/// <remarks>
/// <para>Requests name the day, and may lack or change it. So the first grant of a period fixes its end, and periods never overlap. After a
/// change, one short period leads to the new day, with the share of the limit that it has of its month. A whole limit there would give a new
/// month to a caller that moves its day by one each day.</para>
/// <para>Without any day, the first period starts on the day of the first use, until a request names the day. Permits can be reserved in the
/// next period only.</para>
/// </remarks>
/// <param name="limit">The permits in a month, 1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="zone">The time zone of keys that name none.</param>
/// <param name="named">The cycle that the caller names.</param>
internal sealed class BillingWindow(long limit, TimeZoneInfo zone, BillingCycle named)
    : ILimiter<BillingWindowState>, ICountingLimiter<BillingWindowState>
{
    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(20, "billing period");

    /// <summary>How long a period is remembered after its end. No later month can overlap it.</summary>
    internal const long MemoryTicks = 32 * Ticks.PerDay;

    private const long QuarterTicks = 15 * TimeSpan.TicksPerMinute;

    public long Limit { get; } = Limits.CheckPermits(limit, nameof(limit));

    public BillingWindowState Create(long now) => new() { Last = now };

    public BillingWindowState CreateWith(long remaining, long now) => First(now) with { Used = Limit - Math.Clamp(remaining, 0, Limit) };

    public LimiterDecision Acquire(ref BillingWindowState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        var at = At(state, now);
        if (cost > Limit)
        {
            return LimiterDecision.TooLarge(Limit, Remaining(at), ResetAfter(at));
        }

        var wait = 0L;
        if (cost <= Remaining(at))
        {
            at.Used += cost;
        }
        else if (!TryReserve(ref at, cost, maxWaitTicks, out wait))
        {
            return LimiterDecision.Refused(Limit, Remaining(at), wait, ResetAfter(at));
        }

        state = cost > 0 ? at : state;
        return LimiterDecision.Allowed(Limit, Remaining(at), wait, ResetAfter(at), new Grant(cost, at.Last + wait));
    }

    public LimiterDecision Peek(in BillingWindowState state, long cost, long now, long maxWaitTicks = 0)
    {
        var copy = state;
        return Acquire(ref copy, cost, now, maxWaitTicks);
    }

    public bool Return(ref BillingWindowState state, in Grant grant, long now)
    {
        var at = At(state, now);
        var isReserved = grant.ValidAt >= at.End;
        var permits = Math.Min(grant.Permits, isReserved ? at.Reserved : at.Used);
        if (permits <= 0 || grant.ValidAt < at.Start)
        {
            return false;
        }

        // A return is no use, so it must not move guessed permits into a later period.
        at.Last = at.GuessedAt is null ? at.Last : state.Last;
        state = isReserved ? at with { Reserved = at.Reserved - permits } : at with { Used = at.Used - permits };
        return true;
    }

    public BillingWindowState CarryOver(in BillingWindowState state, ILimiter<BillingWindowState> previous, OnChange onChange, long now) => onChange switch
    {
        OnChange.Reset => Create(Math.Max(now, state.Last)),
        OnChange.Proportional => state with
        {
            Used = FixedWindow.Scale(state.Used, Limit, previous.Limit),
            Reserved = FixedWindow.Scale(state.Reserved, Limit, previous.Limit),
        },
        _ => state,
    };

    public bool IsFresh(in BillingWindowState state, long now) => At(state, now) is { IsFirst: true, Used: 0, Reserved: 0 };

    public long UsedOf(in BillingWindowState state, long now) => At(state, now).Used;

    public bool TryCount(ref BillingWindowState state, long permits, long now)
    {
        state = At(state, now);
        state.Used = Math.Min(Limits.MaxPermits, state.Used + permits);
        return true;
    }

    public bool TrySpendAhead(ref BillingWindowState state, long permits, long now)
    {
        var at = At(state, now);
        state = permits == 0 ? state : at with { Used = at.Used + Math.Min(permits, Remaining(at)) };
        return true;
    }

    public bool IsAtLeastAsStrict(in BillingWindowState stored, in BillingWindowState actual, long now)
    {
        var ours = At(actual, now);
        var theirs = At(stored, ours.Last);

        // After a crash, the next caller may not name the day that has replaced a guess.
        // While the day is guessed, the day of the last use decides the period of all permits. Every zone has midnight at a quarter of an hour.
        var lacksDay = stored.GuessedAt is not null && (actual.GuessedAt is null || stored.Last / QuarterTicks < actual.Last / QuarterTicks);
        return IsFresh(ours, now)
            || (!lacksDay && (theirs.Start, theirs.End, theirs.Cycle) == (ours.Start, ours.End, ours.Cycle) && theirs.Used >= ours.Used && theirs.Reserved >= ours.Reserved);
    }

    public byte[] Save(in BillingWindowState state) =>
    [
        .. new StateWriter(StateKind)
            .Add(state.Last).Add(state.Start).Add(state.End).Add(state.MonthStart).Add(state.Used).Add(state.Reserved)
            .Add(state.IsFirst ? 1L : 0L).Add(state.GuessedAt ?? -1).Add((long)state.Cycle.Day).Add(state.Cycle.Zone?.Id.Length ?? 0L).ToArray(),
        .. Encoding.ASCII.GetBytes(state.Cycle.Zone?.Id ?? ""),
    ];

    /// <inheritdoc/>
    /// <remarks>A time zone that this machine does not know counts as not named. The period keeps its end all the same.</remarks>
    public BillingWindowState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var last = reader.Instant();
        var start = reader.Long(0, last);
        var end = reader.Long(0, Ticks.Never);
        return new()
        {
            Last = last,
            Start = start,
            End = end == 0 || end > last ? end : throw new FormatException("The saved period ends before its last use."),
            MonthStart = reader.Long(0, start),
            Used = reader.Long(0, Limits.MaxPermits),
            Reserved = reader.Long(0, Limits.MaxPermits),
            IsFirst = reader.Long(0, 1) == 1,
            GuessedAt = reader.Long(-1, last) is >= 0 and var guessedAt ? guessedAt : null,
            Cycle = new((int)reader.Long(end == 0 ? 0 : 1, BillingCycle.LastDay), ReadZone(ref reader)),
        };
    }

    private static TimeZoneInfo? ReadZone(ref StateReader reader) => reader.Count(itemBytes: 1) == reader.Rest.Length
        ? BillingCycle.FindZone(Encoding.ASCII.GetString(reader.Rest))
        : throw new FormatException("The saved state has bytes after its time zone.");

    /// <summary>Returns the state in the period of an instant. A new period is tentative until permits are taken in it.</summary>
    private BillingWindowState At(BillingWindowState state, long now)
    {
        now = Math.Max(now, state.Last);
        if (state is { End: 0 } or { IsFirst: true, Used: 0, Reserved: 0 })
        {
            return First(now);
        }

        if (state is { GuessedAt: not null, Reserved: 0 } && named.Day > 0)
        {
            // The state does not tell which permits came before the named day, so all count in the period of the last one.
            state = Period(named.Or(state.Cycle), state.Last, notBefore: 0) with { Used = state.Used, IsFirst = true };
        }

        if (state.Reserved > 0 && now >= state.End)
        {
            state = Next(state);
        }

        return now < state.End ? state with { Last = now }
            : now - state.End >= MemoryTicks ? First(now)
            : Period(named.Or(state.Cycle), now, notBefore: state.End);
    }

    private BillingWindowState First(long now)
    {
        var today = TimeZoneInfo.ConvertTimeFromUtc(new DateTime(now, DateTimeKind.Utc), named.Zone ?? zone).Day;
        return Period(named.Or(new(today, null)), now, notBefore: 0) with { IsFirst = true, GuessedAt = named.Day > 0 ? null : now };
    }

    /// <summary>Returns the period after that of a state. Reservations have fixed its cycle.</summary>
    private BillingWindowState Next(in BillingWindowState state) =>
        Period(state.Reserved > 0 ? state.Cycle : named.Or(state.Cycle), Math.Min(state.End, Ticks.MaxInstant), state.End) with { Used = state.Reserved };

    private BillingWindowState Period(BillingCycle cycle, long instant, long notBefore)
    {
        var (start, end) = cycle.MonthAt(instant, zone);
        return new() { Last = instant, MonthStart = start, Start = Math.Max(start, notBefore), End = end, Cycle = cycle };
    }

    private bool TryReserve(ref BillingWindowState state, long cost, long maxWaitTicks, out long waitTicks)
    {
        var next = Next(state);
        var fits = state.End <= Ticks.MaxInstant && cost <= Remaining(next);

        // Of the next three periods, one may be reserved and one may be short.
        waitTicks = (fits ? state.End : cost <= Remaining(Next(next)) ? next.End : Next(next).End) - state.Last;
        if (!fits || waitTicks > maxWaitTicks)
        {
            return false;
        }

        state = state with { Reserved = state.Reserved + cost, Cycle = next.Cycle };
        return true;
    }

    /// <summary>Returns the permits that can be taken now. There are none behind a reservation, so that nobody overtakes it.</summary>
    private long Remaining(in BillingWindowState state) => state.Reserved > 0 ? 0 : Math.Max(0, ShareOf(state) - state.Used);

    /// <summary>Returns the permits of a period, rounded down.</summary>
    private long ShareOf(in BillingWindowState state) =>
        state.Start == state.MonthStart ? Limit : (long)((Int128)Limit * (state.End - state.Start) / (state.End - state.MonthStart));

    private long ResetAfter(in BillingWindowState state)
    {
        var end = state.Reserved > 0 ? Next(state).End : state.End;
        return Remaining(state) == Limit ? 0 : end == Ticks.Never ? Ticks.Never : end - state.Last;
    }
}
