using System.Collections;
using System.Collections.Concurrent;
using Throttle.Client.Buckets;

namespace Throttle.Grains.Ownership;

/// <summary>The entries of a <see cref="BucketTable"/>, with the methods of a dictionary. Safe for concurrent use.</summary>
/// <remarks>
/// A dictionary that grows copies all of its entries, and takes no new key meanwhile: for seconds, if it has millions. So the keys are spread over
/// many, by their shards. Their shares differ, because equal ones would all grow at the same time.
/// </remarks>
/// <param name="owner">The first part of the grains' keys.</param>
internal sealed class BucketEntries(string owner) : IEnumerable<KeyValuePair<string, OwnedBucket>>
{
    private const int PartCount = 256;

    private readonly ConcurrentDictionary<string, OwnedBucket>?[] _parts = new ConcurrentDictionary<string, OwnedBucket>[PartCount];

    public OwnedBucket? Find(string key) => Volatile.Read(ref _parts[PartOf(key)]) is { } part && part.TryGetValue(key, out var bucket) ? bucket : null;

    public bool TryAdd(string key, OwnedBucket bucket) => Open(key).TryAdd(key, bucket);

    public bool TryUpdate(string key, OwnedBucket next, OwnedBucket previous) => Open(key).TryUpdate(key, next, previous);

    public bool TryRemove(string key, OwnedBucket bucket) => Open(key).TryRemove(KeyValuePair.Create(key, bucket));

    public IEnumerable<string> KeysIn(int shard) =>
        Volatile.Read(ref _parts[PartOf(shard)])?.Where(entry => ShardNumber.Of(owner, entry.Key) == shard).Select(entry => entry.Key) ?? [];

    public IEnumerator<KeyValuePair<string, OwnedBucket>> GetEnumerator() => _parts.Where(part => part is not null).SelectMany(part => part!).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static int PartOf(int shard) => (int)MathF.Sqrt(shard * (PartCount * PartCount / ShardNumber.Count));

    private int PartOf(string key) => PartOf(ShardNumber.Of(owner, key));

    private ConcurrentDictionary<string, OwnedBucket> Open(string key) =>
        LazyInitializer.EnsureInitialized(ref _parts[PartOf(key)], static () => new(concurrencyLevel: 1, capacity: 1, StringComparer.Ordinal));
}
