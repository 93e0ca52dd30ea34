using System.Buffers.Binary;

namespace Throttle.Core.Limiters;

/// <summary>Writes a state: one byte for the format, followed by little-endian numbers.</summary>
internal sealed class StateWriter(StateKind kind)
{
    // Most states fit without growing the list.
    private readonly List<byte> _bytes = new(48) { kind.Number };

    public StateWriter Add(long value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        _bytes.AddRange(bytes);
        return this;
    }

    public StateWriter Add(Int128 value)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt128LittleEndian(bytes, value);
        _bytes.AddRange(bytes);
        return this;
    }

    public StateWriter Add(Guid value)
    {
        Span<byte> bytes = stackalloc byte[16];
        value.TryWriteBytes(bytes);
        _bytes.AddRange(bytes);
        return this;
    }

    public byte[] ToArray() => [.. _bytes];

    /// <summary>Adds bytes with their length.</summary>
    public StateWriter Add(byte[] bytes)
    {
        Add((long)bytes.Length)._bytes.AddRange(bytes);
        return this;
    }
}
