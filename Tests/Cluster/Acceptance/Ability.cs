namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>Something that a row can need, and that some ways in lack.</summary>
internal enum Ability
{
    /// <summary>The rules choose the requests to which they apply.</summary>
    Matching,

    /// <summary>The caller can name its rule.</summary>
    Naming,

    /// <summary>One request can ask two rules.</summary>
    TwoRules,

    /// <summary>The caller can wait for permits.</summary>
    Waiting,

    /// <summary>The throttle can still refuse a caller that waits.</summary>
    Recalling,

    /// <summary>The caller can report the end of its handler.</summary>
    Leases,

    /// <summary>The buckets can be in a store.</summary>
    Store,

    /// <summary>All calls ask the throttle of the same process.</summary>
    OneProcess,
}
