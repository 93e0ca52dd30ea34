using System.Text;
using Throttle.Client.Buckets;
using Throttle.Grains.Interfaces;

namespace Throttle.Tests.Cluster.Shards;

public sealed class ShardNumberTests
{
    /// <summary>Silos of two releases would otherwise each own the key.</summary>
    [Theory]
    [InlineData("42", 1576)]
    [InlineData("192.0.2.44", 2538)]
    [InlineData("tenant-7/jürgen", 1885)]
    public void Of_AKey_IsTheSameInEveryRelease(string key, int shard) => Assert.Equal(shard, ShardNumber.Of("any", key));

    [Theory]
    [InlineData("rule", "")]
    [InlineData("rule", "/")]
    [InlineData("rule", "a/b/")]
    [InlineData("@redis", "user:42")]
    [InlineData("rule", "日本語 🙂")]
    public void OfGrainKey_AnyKey_IsTheShardOfItsParts(string owner, string key)
    {
        foreach (var text in (string[])[key, string.Concat(Enumerable.Repeat(key, 300))])
        {
            Assert.Equal(ShardNumber.Of(owner, text), ShardNumber.OfGrainKey(Encoding.UTF8.GetBytes(BucketGrainKey.Of(owner, text))));
        }
    }
}
