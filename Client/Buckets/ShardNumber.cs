using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;

namespace Throttle.Client.Buckets;

/// <summary>Assigns each client key to a shard. All buckets of a client share it. Silos must agree on the result, so it must never change.</summary>
internal static class ShardNumber
{
    public const int Count = 4096;

    private const int LongestOnStack = 256;

    /// <param name="owner">The first part of the grain's key. It counts only for the single bucket of a rule without a key.</param>
    /// <param name="key">The client key.</param>
    public static int Of(string owner, string key) => Of(key.Length > 0 ? key : owner);

    /// <summary>The same for a whole grain key in UTF-8.</summary>
    public static int OfGrainKey(ReadOnlySpan<byte> grainKey)
    {
        var slash = grainKey.IndexOf((byte)'/');
        var name = slash >= 0 && slash == grainKey.Length - 1 ? grainKey[..slash] : grainKey[(slash + 1)..];
        var text = name.Length <= LongestOnStack ? stackalloc char[name.Length] : new char[name.Length];
        return Of(text[..Encoding.UTF8.GetChars(name, text)]);
    }

    private static int Of(ReadOnlySpan<char> name)
    {
        var hash = 0u;
        foreach (var fourUnits in MemoryMarshal.Cast<char, ulong>(name))
        {
            hash = BitOperations.Crc32C(hash, fourUnits);
        }

        foreach (var unit in name[(name.Length & ~3)..])
        {
            hash = BitOperations.Crc32C(hash, unit);
        }

        return (int)(hash % Count);
    }
}
