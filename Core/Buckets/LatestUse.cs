using System.Runtime.CompilerServices;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets;

/// <summary>
/// The grants of one quarter of an hour that are not in the <see cref="UseLog"/> yet. These 8 bytes lie beside the state, so a plain
/// acquire reads no further cache line, and a key with the calls of one second needs no log.
/// </summary>
internal struct LatestUse
{
    private const uint SlotSeconds = (uint)(UseLog.SlotTicks / TimeSpan.TicksPerSecond);

    // The start of the year 2000, from which 32 bits of seconds reach to 2136.
    private const long FirstSecond = 63_082_281_600;

    // Marks that the log starts anew with these permits, which are then all of one second.
    private const uint IsFirst = 1U << 31;

    private uint _second;
    private uint _permits;

    public readonly bool IsEmpty => _permits == 0;

    /// <summary>Notes an answer without a delay.</summary>
    /// <returns>False if the grant does not fit. It must then go to the log, after <see cref="MoveTo"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryAdd(in LimiterDecision decision)
    {
        var permits = decision.Grant.Permits;
        var sinceSecond = unchecked((ulong)(decision.Grant.ValidAt - ((FirstSecond + _second) * TimeSpan.TicksPerSecond)));
        var sum = unchecked(permits + (_permits & ~IsFirst));
        if (sinceSecond >= TimeSpan.TicksPerSecond || sum >= IsFirst || UseLog.StartsAnew(decision))
        {
            return TryAddLater(decision);
        }

        _permits = unchecked(_permits + (uint)permits);
        return true;
    }

    public void MoveTo(ref UseLog log, UseCalendar calendar)
    {
        var at = (FirstSecond + _second) * TimeSpan.TicksPerSecond;
        if (_permits >= IsFirst)
        {
            log = new() { First = at };
        }

        // The grants came after whatever the log has noted within their second.
        var noted = Math.Max(log.First, log.ConvertedAt);
        log.Add(_permits & ~IsFirst, Math.Max(at, noted), calendar);
        this = default;
    }

    private bool TryAddLater(in LimiterDecision decision)
    {
        var permits = decision.Grant.Permits;
        var second = (decision.Grant.ValidAt / TimeSpan.TicksPerSecond) - FirstSecond;
        if (permits == 0 || second is < 0 or > uint.MaxValue || permits + (_permits & ~IsFirst) >= IsFirst)
        {
            return permits == 0;
        }

        if (UseLog.StartsAnew(decision))
        {
            _permits = IsFirst;
        }
        else if (_permits >= IsFirst || (!IsEmpty && (uint)second / SlotSeconds != _second / SlotSeconds))
        {
            return false;
        }

        _second = (uint)second;
        _permits += (uint)permits;
        return true;
    }
}
