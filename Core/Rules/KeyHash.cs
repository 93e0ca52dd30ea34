using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;

namespace Throttle.Core.Rules;

/// <summary>The form of a hashed value in a key: <c>sha256:</c> and 32 hexadecimal digits. It is stored, so it must never change.</summary>
internal static class KeyHash
{
    private const string Prefix = "sha256:";
    private const int KeptBytes = 16;
    private const int StackBytes = 512;

    // No text in UTF-8 has this byte.
    private const byte MalformedMark = 0xFF;

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789abcdef");

    /// <summary>Whether a text has the form of a hash.</summary>
    public static bool IsHash(string text) =>
        text.Length == Prefix.Length + (2 * KeptBytes)
        && text.StartsWith(Prefix, StringComparison.Ordinal)
        && !text.AsSpan(Prefix.Length).ContainsAnyExcept(Digits);

    /// <summary>Hashes a value, even one that has the form of a hash. The empty value stays empty.</summary>
    public static string Of(ReadOnlySpan<char> value)
    {
        if (value.IsEmpty)
        {
            return "";
        }

        var length = Encoding.UTF8.GetByteCount(value);
        var buffer = length <= StackBytes ? stackalloc byte[StackBytes] : new byte[length];
        var status = Utf8.FromUtf16(value, buffer, out _, out var written, replaceInvalidSequences: false);

        // A replacement character would make different malformed texts equal, so their UTF-16 units are hashed.
        return status == OperationStatus.Done ? OfBytes(buffer[..written]) : OfBytes([MalformedMark, .. MemoryMarshal.AsBytes(value)]);
    }

    /// <summary>Hashes a value, unless it is a hash already.</summary>
    public static string Normalize(string value) => IsHash(value) ? value : Of(AuthScheme.WithoutBearer(value));

    private static string OfBytes(ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        Span<char> digits = stackalloc char[2 * KeptBytes];
        Convert.TryToHexStringLower(hash[..KeptBytes], digits, out _);
        return string.Concat(Prefix, digits);
    }
}
