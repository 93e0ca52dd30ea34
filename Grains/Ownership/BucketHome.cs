namespace Throttle.Grains.Ownership;

/// <summary>Tells where the state of a bucket is kept.</summary>
internal enum BucketHome : byte
{
    /// <summary>In memory only.</summary>
    Memory,

    /// <summary>In memory. Storage may hold a balance or a quota from an earlier limit, which the bucket has not looked for.</summary>
    Unread,

    /// <summary>The same, and the bucket must read that record before it answers.</summary>
    MustRead,

    /// <summary>In memory and in storage.</summary>
    Storage,
}
