namespace Throttle.Core.Budgets;

/// <summary>The part of the <see cref="BucketMemory"/> that one rule has, or all inline limits. Safe for concurrent use.</summary>
/// <remarks>
/// Keys are counted apart from contents, which are the parts of a bucket that grow: ids, leases, log entries and reservations. Each may
/// grow until it is some multiple of the free bytes. So a flood leaves room for the other kind, and for other rules.
/// </remarks>
internal sealed class MemoryShare(BucketMemory all)
{
    /// <summary>The contents of a small bucket, in bytes: about 20 ids.</summary>
    public const int SmallBucket = 8 * 1024;

    /// <summary>The multiple of the free bytes at which no further bucket enters memory.</summary>
    public const int KeyFactor = 3;

    // Large buckets stop growing first, so that a few clients cannot take the room of all others.
    private const int LargeFactor = 2;
    private const int SmallFactor = 4;

    private long _keys;
    private long _contents;

    // The contents, if each bucket counts as a small one at most.
    private long _smallContents;

    /// <summary>Whether a new key fits. Keys that each bring an id must leave room for the ids of known ones.</summary>
    public bool HasRoomForKey => !all.CountsKeys || HasRoom(KeysOrSmallContents, KeyFactor);

    /// <summary>Whether the keys have taken room that belongs to other rules.</summary>
    public bool IsOverfull => all.CountsKeys && Volatile.Read(ref _keys) > (KeyFactor + 1) * all.Free;

    /// <summary>The bytes that new keys can still take, without an overdraft.</summary>
    public long FreeForKeys => all.CountsKeys ? ((KeyFactor * all.Free) - KeysOrSmallContents) / (KeyFactor + 1) : long.MaxValue;

    /// <summary>Whether a stored bucket with large contents may be read.</summary>
    public bool HasRoomToLoad => HasRoom(Contents, KeyFactor);

    /// <summary>Whether <see cref="MayGrow"/> is true for every bucket of the rule.</summary>
    public bool HasPlenty => MayGrow(Contents);

    private long Contents => Volatile.Read(ref _contents);

    private long KeysOrSmallContents => Math.Max(Volatile.Read(ref _keys), Volatile.Read(ref _smallContents));

    // Saving or moving a bucket copies it as a whole.
    private long LargestBucket => all.Max / 4;

    /// <summary>Whether a bucket with this many bytes of contents may get more.</summary>
    public bool MayGrow(long bytes)
    {
        if (bytes <= SmallBucket)
        {
            return HasRoom(Volatile.Read(ref _smallContents), SmallFactor);
        }

        return bytes < LargestBucket && HasRoom(Contents, LargeFactor);
    }

    /// <summary>Whether a bucket with this many bytes of contents should keep only the ids that it must.</summary>
    public bool IsCrowded(long bytes) => bytes >= LargestBucket / 2 || Contents >= all.Free / 4;

    public void AddKeys(long bytes)
    {
        if (bytes != 0 && all.CountsKeys)
        {
            Interlocked.Add(ref _keys, bytes);
            all.Add(bytes);
        }
    }

    /// <summary>Counts a change in the contents of one bucket.</summary>
    public void Resize(long before, long after)
    {
        if (before != after)
        {
            Interlocked.Add(ref _contents, after - before);
            Interlocked.Add(ref _smallContents, Math.Min(after, SmallBucket) - Math.Min(before, SmallBucket));
            all.Add(after - before);
        }
    }

    private bool HasRoom(long own, int factor)
    {
        // Several floods in a row leave next to nothing, so a rule that has little may overdraw.
        var hasLittle = own < all.Max / 64;
        var overdraft = hasLittle ? all.Max / 8 : 0;
        return own < factor * (all.Free + overdraft);
    }
}
