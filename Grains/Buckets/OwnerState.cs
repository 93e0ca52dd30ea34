namespace Throttle.Grains.Buckets;

/// <summary>The life of a <see cref="BucketOwner"/>.</summary>
internal enum OwnerState : byte
{
    /// <summary>The bucket cannot answer: it is not in memory, it has no rule, or the rule needs state that was not read yet.</summary>
    Unloaded,

    /// <summary>That state is being read. Calls wait for it.</summary>
    Loading,

    /// <summary>The bucket answers grain calls only, because an answer needs more than the bucket: a wait queue, queued work or other regions.</summary>
    Ready,

    /// <summary>The bucket also answers <see cref="DirectCalls"/>.</summary>
    Direct,

    /// <summary>A write is under way. Grain calls are decided at once, and a grant is answered after the next write.</summary>
    Writing,

    /// <summary>The owner has asked Orleans to end the activation, and only answers the grain calls that have begun.</summary>
    Leaving,

    /// <summary>No call comes any more. The bucket is stored, sleeps as a row, or moves to another silo.</summary>
    Ended,
}
