using Throttle.Core.Inline;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Ownership;

/// <summary>The buckets of one rule or one space on this silo, by their keys. Safe for concurrent use.</summary>
/// <remarks>
/// The entry of a key is its only owner in this process. An activation has the entry from its start until its last write has ended. A row is
/// replaced or removed only under its lock.
/// </remarks>
/// <param name="owner">The first part of the grains' keys.</param>
/// <param name="room">The room of all tables.</param>
internal sealed class BucketTable(string owner, BucketRoom room)
{
    private const int MostChecked = 32;

    private readonly Lock _dropping = new();
    private RoomShare? _share;

    // The hand of the clock algorithm: the next bucket to check when room is short.
    private IEnumerator<KeyValuePair<string, OwnedBucket>>? _next;

    public string Owner => owner;

    /// <summary>The share of the buckets. Anybody can name a rule that does not exist, so only its first bucket creates it, with its metrics.</summary>
    public RoomShare Share => _share ??= room.ShareOf(BucketGrainKey.IsInline(owner) ? InlineCall.CountedAs("") : owner);

    /// <summary>The number of rows in the table's share.</summary>
    public long Asleep => _share?.Asleep ?? 0;

    /// <inheritdoc cref="RoomShare.IsCrowded"/>
    public bool IsCrowded => _share?.IsCrowded == true;

    /// <inheritdoc cref="RoomShare.HasRoom"/>
    public bool HasRoomForRow => Share.HasRoom;

    /// <inheritdoc cref="Core.Budgets.MemoryShare.IsOverfull"/>
    public bool IsOverfull => Share.Memory.IsOverfull;

    public BucketEntries Entries { get; } = new(owner);

    /// <summary>The entries that have a bucket in memory. A bucket that wakes or falls asleep meanwhile is not missed.</summary>
    public IEnumerable<KeyValuePair<string, OwnedBucket>> Buckets
    {
        get
        {
            foreach (var (key, first) in Entries)
            {
                for (OwnedBucket? bucket = first, previous = null; bucket is not null && bucket != previous; bucket = Entries.Find(key))
                {
                    if ((previous = bucket).Room > 0)
                    {
                        yield return new(key, bucket);
                        break;
                    }
                }
            }
        }
    }

    /// <summary>Passes a key on, unless it has another entry by now. The previous entry loses its room in any case.</summary>
    /// <param name="key">The key.</param>
    /// <param name="previous">The expected entry. Only its <see cref="Shard"/> gives a key the first one.</param>
    /// <param name="next">The new entry; null for none.</param>
    public bool TryReplace(string key, OwnedBucket previous, OwnedBucket? next)
    {
        var isReplaced = next is null ? Entries.TryRemove(key, previous) : Entries.TryUpdate(key, next, previous);
        Vacate(previous);
        return isReplaced;
    }

    /// <summary>Adds a row that has come from another silo, even if there is no room.</summary>
    public void AddRow(string key, OwnedBucket row)
    {
        Share.TryAdd(row, room.OfRowWith(key), isForced: true);
        if (!Entries.TryAdd(key, row))
        {
            Vacate(row);
        }
    }

    /// <inheritdoc cref="RoomShare.Remove"/>
    public int Vacate(OwnedBucket bucket) => _share?.Remove(bucket) ?? 0;

    /// <summary>Checks some buckets, and drops the first that can leave memory. Those in use leave only if no other can.</summary>
    /// <returns>The bytes that are free now; 0 if no bucket was found.</returns>
    public int DropOne(long now)
    {
        lock (_dropping)
        {
            for (var (i, ends) = (0, 0); i < 2 * MostChecked && ends < 3 && _share is { Count: > 0 };)
            {
                _next ??= Buckets.GetEnumerator();
                if (!_next.MoveNext())
                {
                    _next.Dispose();
                    (_next, ends) = (null, ends + 1);
                }
                else if (Drop(_next.Current.Key, _next.Current.Value, now, isUrgent: i++ >= MostChecked || ends == 2) is > 0 and var freed)
                {
                    return freed;
                }
            }
        }

        return 0;
    }

    /// <summary>Drops a bucket if <see cref="OwnedBucket.TryEnd"/> agrees.</summary>
    /// <returns>The bytes that are free now.</returns>
    public int Drop(string key, OwnedBucket bucket, long now, bool isUrgent)
    {
        lock (bucket)
        {
            var freed = bucket.Room > 0 && bucket.TryEnd(owner, key, now, isUrgent) ? Vacate(bucket) : 0;
            if (freed > 0 && bucket.IsAsleep)
            {
                TryReplace(key, bucket, null);
            }

            return freed;
        }
    }
}
