using System.Numerics;

namespace Throttle.Grains.Buckets;

/// <summary>Tells a rare key from a busy one by its hash alone. A wrong answer only costs time or memory. Safe for concurrent use.</summary>
/// <param name="count">About the number of keys to remember. A key replaces an earlier one with a similar hash.</param>
/// <param name="window">The time for which a key counts as recent.</param>
internal sealed class RecentKeys(int count, TimeSpan window)
{
    private readonly (uint Hash, uint SeenAtMs)[] _places = new (uint, uint)[BitOperations.RoundUpToPowerOf2((uint)count)];

    /// <summary>Notes a key, and returns whether it was noted recently.</summary>
    public bool IsRepeated(uint hash, long now)
    {
        ref var place = ref _places[hash & (uint)(_places.Length - 1)];
        (var before, place) = (place, (hash, unchecked((uint)(now / TimeSpan.TicksPerMillisecond))));
        return before.Hash == hash && unchecked(place.SeenAtMs - before.SeenAtMs) < window.Ticks / TimeSpan.TicksPerMillisecond;
    }
}
