namespace Throttle.Grains.Ownership;

/// <summary>Tells which keys of a <see cref="Shard"/> may get an owner on this silo.</summary>
internal enum ShardState : byte
{
    /// <summary>None. Buckets that are here already answer until another silo takes them.</summary>
    Closed,

    /// <summary>All, with or without an activation.</summary>
    Open,
}
