using Throttle.Core.Usage;

namespace Throttle.Tests.Core.Usage;

public sealed class KeyCountsTests
{
    [Fact]
    public void Read_FewerKeysThanPlaces_IsExact()
    {
        var counts = new KeyCounts();
        foreach (var key in new[] { "b", "a", "b", "c", "b", "a" })
        {
            counts.Add(key, weight: 1, maxKeys: 3);
        }

        Assert.Equal([new("r", "b", 3, 0), new("r", "a", 2, 0)], counts.Read("r", 2).Keys);
    }

    [Fact]
    public void Add_LongKeys_KeepsFewerOfThemButTheFrequentOne()
    {
        var counts = new KeyCounts();
        var frequent = new string('f', 1_000);
        var most = 0;

        for (var i = 0; i < 2_000; i++)
        {
            counts.Add(i % 4 == 0 ? frequent : $"{i:D1000}", weight: 1, maxKeys: 800);
            most = Math.Max(most, counts.Count);
        }

        Assert.Equal(100, most);
        Assert.Equal([new("r", frequent, 500, 0)], counts.Read("r", 1).Keys);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Read_ManyMoreKeysThanPlaces_HoldsEveryTrueCountAndTheStatedError(int seed)
    {
        const int MaxKeys = 50;
        const int Decisions = 100_000;
        var random = new Random(seed);
        var (first, second) = (new KeyCounts(), new KeyCounts());
        var truth = new Dictionary<string, long>(StringComparer.Ordinal);
        for (var i = 0; i < Decisions; i++)
        {
            // A few keys come often, and most of them once or twice.
            var key = $"{(int)(1 / (random.NextDouble() + 1e-5))}";
            truth[key] = truth.GetValueOrDefault(key) + 1;
            (i % 3 == 0 ? first : second).Add(key, weight: 1, MaxKeys);
        }

        Assert.InRange(first.Count + second.Count, 2, 2 * MaxKeys);
        var merged = TopKeys.Merge("r", [first.Read("r", 20), second.Read("r", 20)]);

        Assert.NotEmpty(merged.Keys);
        Assert.All(merged.Keys, key => Assert.InRange(truth[key.Key], key.Count - key.Error, key.Count));
        Assert.All(truth.Where(t => merged.Keys.All(key => key.Key != t.Key)), t => Assert.True(t.Value <= merged.Missing, $"{t.Key} is missing."));
        Assert.All(first.Read("r", MaxKeys).Keys, key => Assert.InRange(key.Error, 0, 2 * Decisions / MaxKeys));
        Assert.Equal("1", merged.Keys[0].Key);
    }

    [Fact]
    public void Read_OfASample_HoldsTheTrueCountOfNearlyEveryKey()
    {
        const int Weight = 16;
        var (random, counts) = (new Random(1), new KeyCounts());
        var truth = new int[500];
        for (var i = 0; i < 500_000; i++)
        {
            var key = random.Next(truth.Length);
            truth[key]++;
            if (random.Next(Weight) == 0)
            {
                counts.Add($"{key}", Weight, maxKeys: 1_000);
            }
        }

        var keys = counts.Read("r", truth.Length).Keys;

        Assert.Equal(truth.Length, keys.Count);
        Assert.InRange(keys.Count(key => truth[int.Parse(key.Key, null)] < key.Count - key.Error || truth[int.Parse(key.Key, null)] > key.Count), 0, 3);
    }
}
