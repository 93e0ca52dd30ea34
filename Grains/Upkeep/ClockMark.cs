using System.Buffers.Binary;
using Throttle.Core.Time;

namespace Throttle.Grains.Upkeep;

/// <summary>The time that has provably passed for a store. A long stop and a wrong clock look the same, so a jump counts only after a probation.</summary>
/// <param name="Trusted">The latest instant that is not in doubt. During a probation it advances with the time that servers run.</param>
/// <param name="GapTicks">The lead of the clock that is on probation, negative if it is behind; 0 if there is no doubt.</param>
/// <param name="DoubtedTicks">The time that servers have run with that lead.</param>
internal readonly record struct ClockMark(long Trusted, long GapTicks = 0, long DoubtedTicks = 0)
{
    public const long ToleranceTicks = 10 * 60 * Ticks.PerSecond;
    public const long ProbationTicks = 6 * 3_600 * Ticks.PerSecond;

    private const int Length = 3 * sizeof(long);

    public static ClockMark? Read(ReadOnlySpan<byte> bytes) => bytes.Length < Length
        ? null
        : new(BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]));

    /// <summary>Returns the mark after a server has run for some time, and its clock shows an instant.</summary>
    public ClockMark After(long ranTicks, long now)
    {
        var (trusted, gap) = (Trusted + ranTicks, now - Trusted - ranTicks);
        if (Math.Abs(gap) <= ToleranceTicks)
        {
            return new(now);
        }

        if (GapTicks == 0)
        {
            return new(trusted, gap);
        }

        // A further jump during the probation gets one of its own.
        return DoubtedTicks + ranTicks < ProbationTicks
            ? new(trusted, Math.Min(GapTicks, gap), DoubtedTicks + ranTicks)
            : new ClockMark(Math.Min(now, trusted + Math.Max(0, GapTicks))).After(0, now);
    }

    public byte[] ToBytes()
    {
        var bytes = new byte[Length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Trusted);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(8), GapTicks);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), DoubtedTicks);
        return bytes;
    }
}
