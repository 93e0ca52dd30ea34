using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;

namespace Throttle.Core.Buckets;

/// <summary>Computes the SHA-256 hashes and the random numbers of a <see cref="RequestNote"/>. The hashes are stored, so they must never change.</summary>
/// <remarks>Each thread keeps a hasher and a stock of random bytes, because getting them from the system costs more than the rest of a request.</remarks>
internal static class RequestHashes
{
    private const int GuidBytes = 16;
    private const int StackChars = 256;
    private const int FewAttributes = 16;

    [ThreadStatic]
    private static IncrementalHash? _hasher;

    [ThreadStatic]
    private static byte[]? _random;

    [ThreadStatic]
    private static int _randomLeft;

    /// <summary>Returns the two halves of the hash of a text.</summary>
    public static (Guid First, Guid Second) Of(ReadOnlySpan<char> text)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        Hash(text, hash);
        return (new(hash[..GuidBytes]), new(hash[GuidBytes..]));
    }

    /// <summary>Returns a part of the hash of the cost, the rule, the key and the attributes, whatever their order.</summary>
    public static long OfContent(in ThrottleRequest request)
    {
        var text = new DefaultInterpolatedStringHandler(0, 0, CultureInfo.InvariantCulture, stackalloc char[StackChars]);
        text.AppendFormatted(request.Cost);
        text.AppendLiteral("\n");
        text.AppendFormatted(request.Rule);
        text.AppendLiteral("\n");
        text.AppendFormatted(request.Key);
        var attributes = request.Attributes;
        var places = attributes.Count <= FewAttributes ? SortFew(attributes, stackalloc int[FewAttributes]) : SortMany(attributes);
        foreach (var place in places)
        {
            var (name, value) = attributes[place];

            // Each length, so that no two lists of attributes make the same text.
            text.AppendLiteral("\n");
            text.AppendFormatted(name.Length);
            text.AppendLiteral(name);
            text.AppendLiteral("=");
            text.AppendFormatted(value.Length);
            text.AppendLiteral(value);
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        Hash(text.Text, hash);
        text.Clear();
        return BinaryPrimitives.ReadInt64LittleEndian(hash);
    }

    /// <summary>Returns a number that nobody can guess.</summary>
    public static Guid NextSecret()
    {
        var random = _random ??= new byte[64 * GuidBytes];
        if (_randomLeft == 0)
        {
            RandomNumberGenerator.Fill(random);
            _randomLeft = random.Length;
        }

        return new(random.AsSpan(_randomLeft -= GuidBytes, GuidBytes));
    }

    /// <summary>Returns the indexes of attributes in the order of their names. Those with the same name keep their order.</summary>
    private static int[] SortMany(Attributes attributes) =>
        [.. Enumerable.Range(0, attributes.Count).OrderBy(place => attributes[place].Name, StringComparer.Ordinal)];

    /// <summary>The same by insertion, which allocates nothing.</summary>
    private static Span<int> SortFew(Attributes attributes, Span<int> places)
    {
        for (var next = 0; next < attributes.Count; next++)
        {
            var at = next;
            for (; at > 0 && string.CompareOrdinal(attributes[places[at - 1]].Name, attributes[next].Name) > 0; at--)
            {
                places[at] = places[at - 1];
            }

            places[at] = next;
        }

        return places[..attributes.Count];
    }

    private static void Hash(ReadOnlySpan<char> text, Span<byte> hash)
    {
        var bytes = text.Length <= StackChars ? stackalloc byte[3 * StackChars] : new byte[Encoding.UTF8.GetByteCount(text)];
        var hasher = _hasher ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hasher.AppendData(bytes[..Encoding.UTF8.GetBytes(text, bytes)]);
        hasher.GetHashAndReset(hash);
    }
}
