using System.Buffers.Text;

namespace Throttle.Silo.Stores;

/// <summary>The keys that remain of a scan, in a store that orders keys by their UTF-8 bytes.</summary>
/// <param name="From">The inclusive start.</param>
/// <param name="Below">The exclusive end.</param>
internal readonly record struct KeyRange(byte[] From, byte[] Below)
{
    /// <exception cref="FormatException">The cursor is not from a scan of this prefix.</exception>
    public static KeyRange Of(byte[] prefix, string? cursor)
    {
        byte[] from = cursor is null ? prefix : [.. Base64Url.DecodeFromChars(cursor), 0];

        // UTF-8 never contains the byte 0xFF.
        return from.AsSpan().StartsWith(prefix) ? new(from, [.. prefix, 0xFF]) : throw new FormatException("The cursor belongs to another list.");
    }

    public static string CursorAfter(byte[] key) => Base64Url.EncodeToString(key);
}
