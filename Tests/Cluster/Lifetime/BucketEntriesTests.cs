using Throttle.Grains.Ownership;

namespace Throttle.Tests.Cluster.Lifetime;

public sealed class BucketEntriesTests
{
    [Fact]
    public void TryAdd_FloodOfAddresses_NeverCopiesMostEntriesAtOnce()
    {
        var (entries, row, most) = (new BucketEntries("rule"), new StoredRow(0, 0, needsGrain: false), 0L);
        string[] keys = [.. Enumerable.Range(0, 400_000).Select(i => $"10.{i >> 16}.{(i >> 8) & 255}.{i & 255}")];

        foreach (var some in keys.Chunk(2_000))
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(Array.TrueForAll(some, key => entries.TryAdd(key, row)));
            most = Math.Max(most, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        // A single dictionary allocates about 20 MB when it grows for the last time.
        Assert.InRange(most, 1, 3_000_000);
        Assert.All(keys, key => Assert.Same(row, entries.Find(key)));
    }
}
