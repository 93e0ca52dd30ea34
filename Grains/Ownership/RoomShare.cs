using Throttle.Core.Budgets;
using Throttle.Core.Tables;

namespace Throttle.Grains.Ownership;

/// <summary>The part of the <see cref="BucketRoom"/> that one rule has, or all limits that come with calls. Safe for concurrent use.</summary>
/// <param name="name">The name in metrics and logs.</param>
/// <param name="budget">The buckets of all shares; see <see cref="BucketShare"/> for their division.</param>
/// <param name="memory">The bytes of this share.</param>
internal sealed class RoomShare(string name, BucketBudget budget, MemoryShare memory)
{
    private long _awake;
    private long _asleep;
    private long _refused;

    public string Name => name;

    public MemoryShare Memory => memory;

    /// <summary>The number of buckets, asleep or not.</summary>
    public long Count => Volatile.Read(ref _awake) + Asleep;

    public long Asleep => Volatile.Read(ref _asleep);

    /// <summary>Whether the activations take a third of the room that the rows leave in this share.</summary>
    public bool IsCrowded => 2 * Volatile.Read(ref _awake) * BucketRoom.OfActivation > memory.FreeForKeys;

    /// <summary>Whether one more bucket would get room.</summary>
    public bool HasRoom => memory.HasRoomForKey && budget.HasRoom(Count);

    /// <summary>How often there was no room for a bucket.</summary>
    public long Refused => Volatile.Read(ref _refused);

    /// <summary>Gives a bucket room if there is some, or if it is forced.</summary>
    public bool TryAdd(OwnedBucket bucket, int bytes, bool isForced = false)
    {
        lock (bucket)
        {
            if (bucket.Room > 0)
            {
                return true;
            }

            if (isForced)
            {
                budget.Move();
            }
            else if (!memory.HasRoomForKey || !budget.TryAdd(Count))
            {
                return false;
            }

            Set(bucket, ushort.CreateSaturating(bytes));
            return true;
        }
    }

    /// <summary>Frees the room of a bucket.</summary>
    /// <returns>The bytes that it had.</returns>
    public int Remove(OwnedBucket bucket)
    {
        lock (bucket)
        {
            var bytes = bucket.Room;
            if (bytes > 0)
            {
                budget.Remove(1);
                Set(bucket, 0);
            }

            return bytes;
        }
    }

    /// <summary>Counts the present contents of a bucket, if it has room. The caller locks the bucket.</summary>
    public void Weigh(OwnedBucket bucket)
    {
        var bytes = bucket.Room > 0 ? int.CreateSaturating(bucket.ContentBytes) : 0;
        memory.Resize(bucket.CountedContent, bytes);
        bucket.CountedContent = bytes;
    }

    public void Refuse() => Interlocked.Increment(ref _refused);

    private void Set(OwnedBucket bucket, ushort bytes)
    {
        memory.AddKeys(bytes - bucket.Room);
        Interlocked.Add(ref bucket.IsAsleep ? ref _asleep : ref _awake, Math.Sign(bytes) - Math.Sign(bucket.Room));
        bucket.Room = bytes;
        Weigh(bucket);
    }
}
