using System.Collections;
using System.Collections.Concurrent;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Throttle.Grains.Ownership;

/// <summary>The entries of a <see cref="BucketTable"/>, with the methods of a dictionary. Safe for concurrent use.</summary>
/// <remarks>
/// A dictionary that grows copies all of its entries, and takes no new key meanwhile: for seconds, if it has millions. So the keys are spread over
/// many. Their shares differ, because equal ones would all grow at the same time.
/// </remarks>
internal sealed class BucketEntries : IEnumerable<KeyValuePair<string, OwnedBucket>>
{
    private const int PartCount = 64;

    private readonly ConcurrentDictionary<string, OwnedBucket>?[] _parts = new ConcurrentDictionary<string, OwnedBucket>[PartCount];

    public OwnedBucket? Find(string key) => Volatile.Read(ref _parts[PartOf(key)]) is { } part && part.TryGetValue(key, out var bucket) ? bucket : null;

    public bool TryAdd(string key, OwnedBucket bucket) => Open(key).TryAdd(key, bucket);

    public bool TryUpdate(string key, OwnedBucket next, OwnedBucket previous) => Open(key).TryUpdate(key, next, previous);

    public bool TryRemove(string key, OwnedBucket bucket) => Open(key).TryRemove(KeyValuePair.Create(key, bucket));

    public IEnumerator<KeyValuePair<string, OwnedBucket>> GetEnumerator() => _parts.Where(part => part is not null).SelectMany(part => part!).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static int PartOf(string key)
    {
        var hash = 0u;
        foreach (var fourUnits in MemoryMarshal.Cast<char, ulong>(key.AsSpan()))
        {
            hash = BitOperations.Crc32C(hash, fourUnits);
        }

        foreach (var unit in key.AsSpan(key.Length & ~3))
        {
            hash = BitOperations.Crc32C(hash, unit);
        }

        return (int)MathF.Sqrt(hash % (PartCount * PartCount));
    }

    private ConcurrentDictionary<string, OwnedBucket> Open(string key) =>
        LazyInitializer.EnsureInitialized(ref _parts[PartOf(key)], static () => new(concurrencyLevel: 1, capacity: 1, StringComparer.Ordinal));
}
