using System.Diagnostics;
using System.Numerics;
using System.Runtime.CompilerServices;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// The exact arithmetic of a level that rises steadily up to a capacity. A permit is <see cref="UnitsPerPermit"/> units, and each tick adds
/// <see cref="UnitsPerTick"/>. These are the period and the permits of the rate, divided by their greatest common divisor. So no fraction
/// is ever rounded away.
/// </summary>
/// <remarks>
/// Bounds: units per permit are below 2^49, units per tick at most 2^53, and the capacity at most 2^102. An instant is below 2^62, so a
/// refill is below 2^115. The same holds for a debt, because it is repaid before the year 9999. Everything fits in <see cref="Int128"/>
/// without overflow checks.
/// </remarks>
internal readonly struct SteadyRate
{
    // Half of what a long holds: sums of two levels, or of a level and a tick's units, fit as well.
    private const long MostSmall = long.MaxValue / 2;

    // The units of a full level where they are that few, else 0.
    private readonly long _smallFull;
    private readonly Divisor _unitsPerPermit;

    public SteadyRate(long capacity, Rate rate)
    {
        Limits.CheckPermits(capacity, nameof(capacity));
        Limits.CheckPermits(rate.Permits, "rate permits");
        Limits.CheckPeriod(rate.PeriodTicks, "rate period");
        var divisor = (long)BigInteger.GreatestCommonDivisor(rate.Permits, rate.PeriodTicks);
        Capacity = capacity;
        UnitsPerTick = rate.Permits / divisor;
        UnitsPerPermit = rate.PeriodTicks / divisor;
        Full = (Int128)capacity * UnitsPerPermit;
        _smallFull = Full <= MostSmall ? (long)Full : 0;
        _unitsPerPermit = new(UnitsPerPermit);
    }

    /// <summary>The permits of a full level.</summary>
    public long Capacity { get; }

    public long UnitsPerTick { get; }

    public long UnitsPerPermit { get; }

    /// <summary>The units of a full level.</summary>
    public Int128 Full { get; }

    // The largest debt that could be repaid by the year 9999.
    private Int128 Lowest => unchecked(-(Int128)Ticks.MaxInstant * UnitsPerTick);

    /// <summary>Converts permits to units.</summary>
    public Int128 Units(long permits) => unchecked((Int128)permits * UnitsPerPermit);

    /// <summary>Returns the level after <paramref name="elapsedTicks"/>, clamped to full. A full level has no fraction.</summary>
    public Int128 Rise(Int128 level, long elapsedTicks)
    {
        Debug.Assert(elapsedTicks >= 0, "Time does not pass backwards.");
        var risen = unchecked(level + (Int128)elapsedTicks * UnitsPerTick);
        return risen < Full ? risen : Full;
    }

    /// <summary>
    /// Returns the ticks until the level has risen to <paramref name="target"/> units, rounded up; 0 when it already has.
    /// </summary>
    public long TicksUntil(Int128 level, Int128 target) =>
        level >= target ? 0 : Ticks.Saturate(DivideUp(unchecked(target - level), UnitsPerTick));

    /// <summary>
    /// Returns the current level after taking <paramref name="permits"/> in <paramref name="waitTicks"/> ticks. The wait may be longer than
    /// necessary, because it was rounded up or another bandwidth needs more time. The level then overflows, and the surplus is lost, as it
    /// would be in a real bucket. The permits may be more than the capacity; then exactly those are saved up.
    /// </summary>
    public Int128 Take(Int128 level, long permits, long waitTicks)
    {
        if (waitTicks > 0)
        {
            var then = unchecked(level + (Int128)waitTicks * UnitsPerTick);
            var most = Int128.Max(Full, Units(permits));
            level = then > most ? unchecked(level - (then - most)) : level;
        }

        return unchecked(level - Units(permits));
    }

    /// <summary>
    /// Takes permits that are in the bucket now, in 64-bit arithmetic. The result equals that of <see cref="Rise"/> and <see cref="Take"/>,
    /// which are slower. Nearly every decision is made here.
    /// </summary>
    /// <returns>Whether permits were taken. Otherwise the state is unchanged: too few permits are there, or a number needs more bits.</returns>
    public bool TryTake(ref TokenBucketState state, long permits, long now, out LimiterDecision decision)
    {
        if (_smallFull == 0 || permits < 1 || permits > Capacity || !state.TryGetSmallLevel(out var level))
        {
            decision = default;
            return false;
        }

        var last = Math.Max(now, state.Last);
        var missing = unchecked(_smallFull - level);
        var high = Math.BigMul((ulong)unchecked(last - state.Last), (ulong)UnitsPerTick, out var risen);
        level = high > 0 || risen >= (ulong)missing ? _smallFull : unchecked(level + (long)risen);
        level = unchecked(level - (permits * UnitsPerPermit));
        if (level < 0)
        {
            decision = default;
            return false;
        }

        state = new(level, last);
        missing = unchecked(_smallFull - level);
        decision = LimiterDecision.Allowed(
            Capacity,
            _unitsPerPermit.Divide(level),
            delayTicks: 0,
            Math.Min(Ticks.Never, UnitsPerTick == 1 ? missing : unchecked(missing + UnitsPerTick - 1) / UnitsPerTick),
            new Grant(permits, last));
        return true;
    }

    /// <summary>
    /// Returns the level after spending permits ahead. It does not fall below the debt of one whole bucket, or below a debt that time could
    /// not repay, unless it is there already.
    /// </summary>
    public Int128 SaveAhead(Int128 level, long permits)
    {
        var lowest = Int128.Max(-Full, Lowest);
        return Int128.Max(Int128.Min(level, lowest), unchecked(level - Units(permits)));
    }

    /// <summary>
    /// Returns the level after permits were taken or returned elsewhere. It stays between full and the largest debt that can be repaid by
    /// the year 9999.
    /// </summary>
    public Int128 Charge(Int128 level, long permits) =>
        Int128.Min(Full, Int128.Max(Lowest, unchecked(level - Units(permits))));

    /// <summary>
    /// Returns the highest level at which so many permits still fit into the bucket after <paramref name="elapsedTicks"/>; 0 when there is
    /// none.
    /// </summary>
    public Int128 HighestWith(long permits, long elapsedTicks) =>
        Int128.Max(0, unchecked(Full - Units(permits) - ((Int128)elapsedTicks * UnitsPerTick)));

    /// <summary>Returns half of the time in which an empty level becomes full, in ticks, rounded down.</summary>
    public long HalfRefillTicks => TicksUntil(0, Full) / 2;

    /// <summary>Converts units, 0 or more, to permits, rounded up; at most the largest <see cref="long"/>.</summary>
    public long PermitsUp(Int128 units) => Ticks.Saturate(DivideUp(units, UnitsPerPermit));

    /// <summary>Returns how many of some permits have not refilled after a time, rounded down.</summary>
    public long Unrefilled(long permits, long elapsedTicks) =>
        Math.Max(0, permits - PermitsUp(unchecked((Int128)Math.Max(0, elapsedTicks) * UnitsPerTick)));

    /// <summary>Returns the level with the part of some permits that has not refilled after a time. A level in debt stays as it is.</summary>
    public Int128 WithUnrefilled(Int128 level, long permits, long elapsedTicks) => level < 0 ? level
        : Int128.Min(Full, level + Int128.Max(0, Units(permits) - ((Int128)Math.Max(0, elapsedTicks) * UnitsPerTick)));

    /// <summary>Returns the whole permits in the level; 0 when it is in debt.</summary>
    public long Permits(Int128 level) => level <= 0 ? 0 : (long)Divide(level, UnitsPerPermit);

    /// <summary>Converts a level of another rate to these units, rounded down, so that it never becomes higher.</summary>
    public BigInteger Convert(Int128 level, long unitsPerPermit) =>
        unitsPerPermit == UnitsPerPermit ? level : FloorDivide((BigInteger)level * UnitsPerPermit, unitsPerPermit);

    /// <summary>Clamps the level to full, and to the largest debt that can be repaid by the year 9999.</summary>
    public Int128 Clamp(BigInteger level) => (Int128)BigInteger.Max(Lowest, BigInteger.Min(level, Full));

    private static BigInteger FloorDivide(BigInteger dividend, BigInteger divisor)
    {
        var quotient = BigInteger.DivRem(dividend, divisor, out var remainder);
        return remainder.Sign < 0 ? quotient - 1 : quotient;
    }

    /// <summary>Carries a level over from another rate. The caller handles <see cref="OnChange.Reset"/>.</summary>
    /// <param name="level">The level in units of the other rate.</param>
    /// <param name="old">The other rate.</param>
    /// <param name="onChange">How to carry it over.</param>
    /// <param name="keepsUse">Whether <see cref="OnChange.CarryOver"/> keeps the used permits instead of the remaining ones.</param>
    public Int128 CarryOver(Int128 level, SteadyRate old, OnChange onChange, bool keepsUse) => Clamp(onChange switch
    {
        OnChange.Proportional => FloorDivide((BigInteger)level * Full, old.Full),
        OnChange.Additive => Convert(level, old.UnitsPerPermit) + Units(Math.Max(0, Capacity - old.Capacity)),
        OnChange.CarryOver when !keepsUse => Convert(level, old.UnitsPerPermit),
        _ => Full + Convert(level - old.Full, old.UnitsPerPermit),
    });

    /// <summary>Returns the level that is full at the same instant as a level of another rate, rounded down.</summary>
    public Int128 FullTogetherWith(Int128 level, SteadyRate old) =>
        Clamp(Full + FloorDivide((BigInteger)(level - old.Full) * UnitsPerTick, old.UnitsPerTick));

    private static Int128 DivideUp(Int128 dividend, long divisor) => Divide(unchecked(dividend + divisor - 1), divisor);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Int128 Divide(Int128 dividend, long divisor)
    {
        Debug.Assert(dividend >= 0 && divisor > 0, "Only debts and levels that are not negative are divided.");

        // Nearly every level fits in 64 bits, where a division is ten times faster.
        return dividend <= long.MaxValue ? (long)dividend / divisor : dividend / divisor;
    }
}
