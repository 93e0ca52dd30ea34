namespace Throttle.Grains;

/// <summary>The states of a silo, in their order. A silo may skip some, but never goes back.</summary>
internal enum SiloPhase
{
    /// <summary>The silo checks its store. No other silo knows it.</summary>
    Starting,

    /// <summary>The silo may have a row in the membership table, so its end needs a goodbye. It has no grains.</summary>
    Joining,

    /// <summary>The silo takes grains. Its buckets answer once the last stop's snapshot is restored.</summary>
    Active,

    /// <summary>The stop has begun. Each shard answers until it moves to a silo that stays.</summary>
    HandingOver,

    /// <summary>Waiting calls and background loops end, because Orleans deactivates a grain only after its last call.</summary>
    Draining,

    /// <summary>The grains end, and no shard opens here any more. Other silos may still take shards.</summary>
    Leaving,

    /// <summary>The silo has seen no active host, so its shards go to the store and to no other silo.</summary>
    Storing,
}
