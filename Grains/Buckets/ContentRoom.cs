using Throttle.Core.Buckets;
using Throttle.Core.Budgets;
using Throttle.Core.Failures;
using Throttle.Grains.Ownership;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Keeps the contents of an owner's bucket within the <see cref="MemoryShare"/> of its rule.</summary>
/// <remarks>The caller holds the owner's lock, except for <see cref="Reserve"/>.</remarks>
internal readonly struct ContentRoom(BucketOwner owner)
{
    // The memory for each byte of a record: the bytes, the bucket, and the copy that stands for storage.
    private const int RecordFactor = 4;
    private const int PageBytes = IdPages.PageSize * RememberedIds.PagedEntryBytes;
    private const int MostDropped = 256;

    public bool IsFull => Share?.Memory.MayGrow(owner.Direct.CountedContent) == false;

    // Anybody can name a rule that does not exist, and that must not create a share.
    private RoomShare? Share => owner.Direct.Room > 0 ? owner.Tenancy.Table!.Share : null;

    /// <returns>The failure of a call that needs room if there is none; otherwise null.</returns>
    public Failure? Check(Bucket bucket, in Demand demand, long now)
    {
        var lacksRoom = demand.MayNeedRoom(bucket.HasArray) && IsFull && bucket.NeedsRoom(demand, now);
        return lacksRoom ? owner.Context.Owned.Room.Refuse(Share!) : null;
    }

    /// <summary>Counts the present contents, and tells the ids whether room is short.</summary>
    public void Weigh()
    {
        if (Share is { } share)
        {
            share.Weigh(owner.Direct);
            owner.Durable.Bucket?.Ids?.IsCrowded = share.Memory.IsCrowded(owner.Direct.CountedContent);
        }
    }

    /// <summary>Takes room for a large record before its pages are read, because a store can hold more than fits into memory.</summary>
    /// <exception cref="FailureException">Other buckets have the room, and cannot leave now.</exception>
    public void Reserve(BucketRecord? record)
    {
        var pages = record?.Pages is null ? 0 : PageNumbers.FromRuns(record.Pages).LongCount();
        var bytes = (pages * PageBytes) + (RecordFactor * (record?.State?.LongLength ?? 0));
        if (bytes <= MemoryShare.SmallBucket || Share is not { } share)
        {
            return;
        }

        for (var dropped = 0; !share.Memory.HasRoomToLoad; dropped++)
        {
            if (dropped == MostDropped || owner.Tenancy.Table!.DropOne(owner.Now) == 0)
            {
                throw new FailureException(owner.Context.Owned.Room.Refuse(share));
            }
        }

        lock (owner.Direct)
        {
            owner.Direct.ReservedBytes = bytes;
            share.Weigh(owner.Direct);
        }
    }
}
