using Throttle.Grains.Ownership;

namespace Throttle.Grains.Shards;

/// <summary>Bounds the packed rows that other silos take at once, because all of them would not fit. Safe for concurrent use.</summary>
internal sealed class UnpackingLimit(SiloContext silo)
{
    // A silo with packed rows is full, and the messages need memory, too.
    private const int PartsOfMemory = 32;

    // The opener of a shard may have ended.
    private static readonly TimeSpan LongestMove = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly List<(Shard Shard, int Rows, long Since)> _leaving = [];

    /// <summary>Whether the shard's rows may be unpacked now.</summary>
    public bool TryBegin(Shard shard)
    {
        var rows = shard.PackedCount;
        if (rows == 0)
        {
            return true;
        }

        lock (_gate)
        {
            _leaving.RemoveAll(move => !move.Shard.IsHeld || silo.RealTime.GetElapsedTime(move.Since) > LongestMove);
            if (_leaving.Exists(move => move.Shard == shard))
            {
                return true;
            }

            var bytes = _leaving.Sum(move => (long)move.Rows) * ShardItem.BytesWithoutData;
            if (bytes >= silo.Options.MemoryBytes / PartsOfMemory)
            {
                return false;
            }

            _leaving.Add((shard, rows, silo.RealTime.GetTimestamp()));
            return true;
        }
    }
}
