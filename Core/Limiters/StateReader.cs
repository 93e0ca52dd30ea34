using System.Buffers.Binary;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>Reads what <see cref="StateWriter"/> wrote. Throws a <see cref="FormatException"/> at the first impossible value.</summary>
internal ref struct StateReader
{
    private ReadOnlySpan<byte> _rest;

    public StateReader(ReadOnlySpan<byte> saved, StateKind kind)
    {
        if (saved.IsEmpty || saved[0] != kind.Number)
        {
            var found = saved.IsEmpty ? "nothing" : $"kind {saved[0]}";
            throw new FormatException($"The saved state is of another limiter: found {found}, expected kind {kind.Number}.");
        }

        _rest = saved[1..];
    }

    public long Long(long min, long max)
    {
        var value = BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));
        return value >= min && value <= max
            ? value
            : throw new FormatException($"The saved state holds {value} where only {min} to {max} can be.");
    }

    public long Instant() => Long(0, Ticks.MaxInstant);

    public Int128 Int128() => BinaryPrimitives.ReadInt128LittleEndian(Take(16));

    /// <summary>The bytes that were not read yet.</summary>
    public readonly ReadOnlySpan<byte> Rest => _rest;

    /// <summary>Reads an id that may be empty.</summary>
    public Guid AnyGuid() => new(Take(16));

    /// <exception cref="FormatException">The id is empty.</exception>
    public Guid Guid() => AnyGuid() is var value && value != default
        ? value
        : throw new FormatException("The saved state holds an empty identifier.");

    /// <summary>
    /// Reads the number of items that follow, each of <paramref name="itemBytes"/> bytes. It cannot be more than the remaining bytes can
    /// hold.
    /// </summary>
    public int Count(int itemBytes) => (int)Long(0, Math.Max(0, _rest.Length - sizeof(long)) / itemBytes);

    /// <summary>Reads bytes that were written with their length.</summary>
    public ReadOnlySpan<byte> Bytes() => Take(Count(1));

    public readonly void End()
    {
        if (!_rest.IsEmpty)
        {
            throw new FormatException($"The saved state has {_rest.Length} bytes too many.");
        }
    }

    private ReadOnlySpan<byte> Take(int bytes)
    {
        if (_rest.Length < bytes)
        {
            throw new FormatException($"The saved state ends {bytes - _rest.Length} bytes too early.");
        }

        var taken = _rest[..bytes];
        _rest = _rest[bytes..];
        return taken;
    }
}
