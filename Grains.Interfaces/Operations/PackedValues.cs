using System.Buffers.Binary;
using Throttle.Core.Buckets;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces.Operations;

/// <summary>Converts the values of operations and results to numbers. Values from callers are checked when they are read.</summary>
internal static class PackedValues
{
    private const int GuidBytes = 16;

    // Older releases ignore the grant of a refusal, but could not read a further number.
    // So its start marks a pause, and its end holds the seconds until the turn of a lease.
    private const long PausedMark = 1;

    public static PackWriter Add(this PackWriter pack, long first, long second)
    {
        pack.Add(first);
        pack.Add(second);
        return pack;
    }

    public static PackWriter Add(this PackWriter pack, bool flag)
    {
        pack.Add(flag ? 1 : 0);
        return pack;
    }

    public static void AddOptional(this PackWriter pack, long? number)
    {
        pack.Add(number is not null);
        if (number is { } given)
        {
            pack.Add(given);
        }
    }

    public static void Add(this PackWriter pack, Guid id)
    {
        Span<byte> bytes = stackalloc byte[GuidBytes];
        id.TryWriteBytes(bytes);
        pack.Add(BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]));
    }

    public static PackWriter Add(this PackWriter pack, in Grant grant)
    {
        pack.Add(grant.Permits, grant.ValidAt);
        pack.Add(grant.ExpiresAt);
        pack.Add(grant.LeaseId);
        return pack;
    }

    public static void Add(this PackWriter pack, in LimiterDecision decision)
    {
        pack.Add(decision.IsAllowed).Add(decision.NeverFits);
        pack.Add(decision.Limit, decision.Remaining);
        pack.Add(decision.DelayTicks + decision.RetryAfterTicks, decision.ResetAfterTicks);
        pack.Add(decision.IsPaused ? new Grant(0, PausedMark, decision.NextPermitSeconds, default) : decision.Grant);
    }

    public static bool Flag(this PackReader pack) => pack.Number() != 0;

    public static long? Optional(this PackReader pack) => pack.Flag() ? pack.Number() : null;

    /// <exception cref="ArgumentOutOfRangeException">The number is not 0 to <see cref="Limits.MaxPermits"/>.</exception>
    public static long Permits(this PackReader pack) =>
        Checked(pack.Number(), Limits.MaxPermits, "permits", "permits is");

    /// <summary>Reads a duration in ticks.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The duration is negative.</exception>
    public static long Length(this PackReader pack, string name) => pack.Number() is >= 0 and var ticks
        ? ticks
        : throw new ArgumentOutOfRangeException(name, $"{name} is negative; use 0 to {TimeSpan.MaxValue}.");

    public static Guid Guid(this PackReader pack)
    {
        Span<byte> bytes = stackalloc byte[GuidBytes];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, pack.Number());
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], pack.Number());
        return new(bytes);
    }

    /// <exception cref="ArgumentOutOfRangeException">The permits or the instant are out of range.</exception>
    public static Grant Grant(this PackReader pack) => new(
        pack.Permits(),
        Checked(pack.Number(), Ticks.MaxInstant, "validAt", "The grant's instant is"),
        pack.Number(),
        pack.Guid());

    /// <exception cref="ArgumentOutOfRangeException">The factor is not 0 to <see cref="Core.Limiters.Factor.Max"/>.</exception>
    public static RequestNote Request(this PackReader pack)
    {
        var (id, content, units, returnsAtEnd) = (pack.Guid(), pack.Number(), pack.Permits(), pack.Flag());
        return new(id, content, units, pack.Length("lifetime"), returnsAtEnd) { Call = pack.Number() };
    }

    public static Factor? Factor(this PackReader pack) => pack.Optional() is { } billionths
        ? new Factor(Checked(billionths, Core.Limiters.Factor.Max.Billionths, "billionths", "billionths is"))
        : null;

    public static LimiterDecision Decision(this PackReader pack)
    {
        var (isAllowed, neverFits) = (pack.Flag(), pack.Flag());
        var (limit, remaining) = (pack.Number(), pack.Number());
        var (wait, resetAfter) = (pack.Number(), pack.Number());
        var grant = new Grant(pack.Number(), pack.Number(), pack.Number(), pack.Guid());
        return isAllowed ? LimiterDecision.Allowed(limit, remaining, wait, resetAfter, grant)
            : neverFits ? LimiterDecision.TooLarge(limit, remaining, resetAfter)
            : LimiterDecision.Refused(limit, remaining, wait, resetAfter) with
            {
                IsPaused = grant.ValidAt == PausedMark,
                NextPermitSeconds = int.CreateSaturating(grant.ExpiresAt),
            };
    }

    public static StartAnswer Start(this PackReader pack)
    {
        var (outcome, ticks) = ((StartOutcome)pack.Number(), pack.Number());
        return outcome switch
        {
            StartOutcome.Started => StartAnswer.Started(ticks),
            StartOutcome.Wait => StartAnswer.Wait(ticks),
            _ => StartAnswer.Expired,
        };
    }

    private static long Checked(long number, long most, string name, string what) => number >= 0 && number <= most
        ? number
        : throw new ArgumentOutOfRangeException(name, $"{what} {number}; use 0 to {most}.");
}
