using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The smallest and largest numbers that limiters accept, all inclusive.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Limits
{
    /// <summary>
    /// The largest capacity, limit, burst, rate or cost: 2^53, the largest whole number that every JSON reader keeps exact.
    /// </summary>
    public const long MaxPermits = 1L << 53;

    /// <summary>The shortest period, window, interval or lease: one microsecond, in ticks.</summary>
    public const long MinPeriodTicks = TimeSpan.TicksPerMicrosecond;

    /// <summary>The longest period, window, interval or lease: 400 days, in ticks.</summary>
    public const long MaxPeriodTicks = 400 * TimeSpan.TicksPerDay;

    /// <summary>The maximum number of bandwidths of a token bucket.</summary>
    public const int MaxBandwidths = 16;

    /// <summary>The maximum number of outstanding reservations of a spacing limiter.</summary>
    public const int MaxReservations = 10_000;

    /// <summary>The largest limit of a sliding log. A bucket needs 16 bytes for each instant, so at most 16 MB.</summary>
    public const long MaxSlidingLogLimit = 1_000_000;

    /// <summary>The maximum length of a credit's id, in characters.</summary>
    public const int MaxCreditIdLength = 200;

    /// <summary>The most credits and debits of one key in 35 days, for which its bucket remembers their ids. Further ones are refused.</summary>
    public const int MaxCreditIds = 20_000;

    /// <summary>The longest time for which a client may keep permits that it has taken ahead: 200 ms, in ticks.</summary>
    public const long MaxPrefetchTicks = 200 * TimeSpan.TicksPerMillisecond;

    /// <summary>The shortest time for which taking permits ahead is worth a message: 10 ms, in ticks.</summary>
    public const long MinPrefetchTicks = 10 * TimeSpan.TicksPerMillisecond;

    /// <summary>Throws unless <paramref name="permits"/> is 1 to <see cref="MaxPermits"/>.</summary>
    internal static long CheckPermits(long permits, string name) =>
        permits is >= 1 and <= MaxPermits
            ? permits
            : throw new ArgumentOutOfRangeException(name, permits, $"{name} is {permits}; use 1 to {MaxPermits}.");

    /// <summary>Throws unless <paramref name="ticks"/> is 1 µs to 400 days.</summary>
    internal static long CheckPeriod(long ticks, string name) =>
        ticks is >= MinPeriodTicks and <= MaxPeriodTicks
            ? ticks
            : throw new ArgumentOutOfRangeException(
                name, ticks, $"{name} is {ticks} ticks of 100 ns; use {MinPeriodTicks} (1 µs) to {MaxPeriodTicks} (400 days).");

    /// <summary>Throws if <paramref name="cost"/> is negative. A cost above the limit is not an error: it never fits.</summary>
    internal static void CheckCost(long cost)
    {
        if (cost < 0)
        {
            Throw(cost);
        }

        // The message would keep the check from being inlined.
        static void Throw(long cost) =>
            throw new ArgumentOutOfRangeException(nameof(cost), cost, $"cost is {cost}; use 0 to {MaxPermits}.");
    }
}
