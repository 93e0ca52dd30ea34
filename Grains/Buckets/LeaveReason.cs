namespace Throttle.Grains.Buckets;

/// <summary>The occasion on which the <see cref="LeavePolicy"/> is asked. Only the first two let a bucket stay.</summary>
internal enum LeaveReason : byte
{
    /// <summary>No call has come for a while.</summary>
    Idle,

    /// <summary>Another bucket needs the memory.</summary>
    Room,

    /// <summary>The owner has ended for one of these reasons. A call filter may have delayed a call until after that decision.</summary>
    Left,

    /// <summary>The activation has ended for another reason, and the key stays on this silo.</summary>
    Collected,

    /// <summary>The owner had to end, because its shard closes or its silo stops.</summary>
    Evicted,

    /// <summary>The state in memory may be wrong, after an error or a second activation.</summary>
    Fault,
}
