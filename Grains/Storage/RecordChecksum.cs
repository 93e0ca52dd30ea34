using System.Buffers.Binary;
using System.Numerics;

namespace Throttle.Grains.Storage;

/// <summary>Appends and verifies the checksum of a stored value: a CRC-32C of the record's name and its payload, and then a marker byte.</summary>
/// <remarks>
/// The checksum is a trailer because version 0.1.0 must read the same records: Orleans' serializer ignores bytes after the object, whereas its
/// Redis provider takes a hash with a third field for a missing record. A write of that version replaces the trailer together with the payload.
/// </remarks>
internal static class RecordChecksum
{
    private const int TrailerLength = sizeof(uint) + 1;

    // The last byte of every object of Orleans' serializer, and so of every value without a checksum. The marker differs from it in all bits.
    private const byte EndOfObject = 0xE0;
    private const byte Marker = 0x1F;
    private const byte StartOfObject = 0x20;

    /// <summary>Returns the value to store for a serialized record.</summary>
    public static byte[] Seal(RecordName name, ReadOnlySpan<byte> payload)
    {
        var value = new byte[payload.Length + TrailerLength];
        payload.CopyTo(value);
        BinaryPrimitives.WriteUInt32LittleEndian(value.AsSpan(payload.Length), Of(name, payload));
        value[^1] = Marker;
        return value;
    }

    /// <summary>Whether a value ends like one with a checksum. No value of Orleans' serializers does.</summary>
    public static bool IsSealed(byte[] value) => value.Length >= TrailerLength && value[^1] == Marker;

    /// <summary>Whether a value starts like an object of Orleans' binary serializer.</summary>
    public static bool StartsBinary(ReadOnlySpan<byte> value) => value is [StartOfObject, ..];

    /// <summary>Finds a binary record in a value whose name is not known, and so does not verify it.</summary>
    /// <returns>False if the value does not look binary.</returns>
    public static bool TryOpenUnverified(ReadOnlySpan<byte> value, out ReadOnlySpan<byte> payload)
    {
        payload = value.Length >= TrailerLength && value[^1] == Marker ? value[..^TrailerLength] : value;
        return payload is [StartOfObject, .., EndOfObject];
    }

    /// <summary>Finds the serialized record in a stored value. A value of version 0.1.0 has no checksum, and passes whole.</summary>
    /// <returns>False if the value is damaged.</returns>
    public static bool TryOpen(RecordName name, byte[] value, out ReadOnlyMemory<byte> payload)
    {
        if (!IsSealed(value))
        {
            payload = value;
            return value is [.., EndOfObject];
        }

        payload = value.AsMemory(..^TrailerLength);
        return BinaryPrimitives.ReadUInt32LittleEndian(value.AsSpan(payload.Length)) == Of(name, payload.Span);
    }

    private static uint Of(RecordName name, ReadOnlySpan<byte> payload) =>
        ~Add(Add(uint.MaxValue, name.ToUtf8(stackalloc byte[RecordName.UsualBytes])), payload);

    private static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var next in bytes)
        {
            crc = BitOperations.Crc32C(crc, next);
        }

        return crc;
    }
}
