using Throttle.Core.Fields;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>The lockout of one bucket, whatever its algorithm. The default value is that of an unused bucket.</summary>
/// <param name="Since">The instant at which the key reached its limit; 0 if it is not locked out.</param>
/// <param name="Until">The first instant after the lockout; 0 if the key is not locked out.</param>
/// <param name="Cost">During a lockout, the permits that the bucket was short of. Otherwise, the cost of the last grant.</param>
internal readonly record struct KeyLockout(long Since, long Until, long Cost)
{
    /// <summary>The format of saved states: these three numbers, and then the state of the algorithm.</summary>
    public static readonly StateKind StateKind = new(21, "lockout");

    /// <summary>Creates the field <c>lockout</c>, which must be the last one of an algorithm.</summary>
    public static Field<TSpec> FieldOf<TSpec>()
        where TSpec : LimiterSpec => new Field<TSpec, long>(
            "lockout",
            new DurationKind(0, Limits.MaxPeriodTicks) { ZeroIsNone = true },
            spec => spec.Lockout.Ticks,
            (spec, ticks) => spec with { Lockout = new(ticks) },
            "How long a key is refused once it has reached the limit.")
        {
            IsExtension = true,
        };

    /// <summary>Reads the lockout of a saved state.</summary>
    /// <exception cref="FormatException">The bytes are not a state with a lockout.</exception>
    public static KeyLockout Read(ReadOnlySpan<byte> saved, out ReadOnlySpan<byte> inner)
    {
        var reader = new StateReader(saved, StateKind);
        var since = reader.Instant();
        var lockout = new KeyLockout(since, reader.Long(since, Ticks.Add(since, Limits.MaxPeriodTicks)), reader.Long(0, Limits.MaxPermits));
        inner = reader.Rest;
        return lockout;
    }

    /// <summary>Returns a saved state with this lockout.</summary>
    public byte[] Write(ReadOnlySpan<byte> inner) => [.. new StateWriter(StateKind).Add(Since).Add(Until).Add(Cost).ToArray(), .. inner];

    public bool Holds(long now) => now < Until;

    /// <summary>Returns the ticks until the lockout ends; 0 if there is none.</summary>
    public long TicksLeft(long now) => Math.Max(0, Until - Math.Max(now, Since));

    /// <summary>Returns the instant at which the state of the algorithm is changed.</summary>
    public long InnerTime(long now) => Holds(now) ? Since : now;

    /// <summary>Drops a lockout that has ended, so that a clock that is set back does not revive it.</summary>
    public KeyLockout At(long now) => Holds(now) ? this : new(0, 0, Cost);

    /// <summary>Continues under another limit, which can shorten a running lockout, but not extend it.</summary>
    public KeyLockout CarriedTo(long lockoutTicks, OnChange onChange, long now) =>
        onChange == OnChange.Reset ? default : (this with { Until = Math.Min(Until, Ticks.Add(Since, lockoutTicks)) }).At(now);
}
