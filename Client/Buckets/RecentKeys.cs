using System.Numerics;

namespace Throttle.Client.Buckets;

/// <summary>Tells a rare key from a busy one by its hash alone. A wrong answer only costs time or memory. Safe for concurrent use.</summary>
/// <param name="count">About the number of keys to remember, 8 or more. A key replaces the oldest one with a similar hash.</param>
/// <param name="window">The time for which a key counts as recent.</param>
internal sealed class RecentKeys(int count, TimeSpan window)
{
    // With a single place for each hash, two busy keys that come in turn would replace each other for ever.
    private const int PlacesOfHash = 8;

    private readonly (uint Hash, uint SeenAtMs)[] _places = new (uint, uint)[BitOperations.RoundUpToPowerOf2((uint)count)];

    /// <summary>Notes a key, and returns whether it was noted recently.</summary>
    public bool IsRepeated(uint hash, long now)
    {
        // The newest key comes first.
        var places = _places.AsSpan((int)(hash & (uint)(_places.Length - PlacesOfHash)), PlacesOfHash);
        var nowMs = unchecked((uint)(now / TimeSpan.TicksPerMillisecond));
        var moved = (Hash: hash, SeenAtMs: nowMs);
        foreach (ref var place in places)
        {
            (moved, place) = (place, moved);
            if (moved.Hash == hash)
            {
                return unchecked(nowMs - moved.SeenAtMs) < window.Ticks / TimeSpan.TicksPerMillisecond;
            }
        }

        return false;
    }
}
