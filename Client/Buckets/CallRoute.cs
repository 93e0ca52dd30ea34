namespace Throttle.Client.Buckets;

/// <summary>The ways in which calls reach their buckets, in the order in which they are tried.</summary>
internal enum CallRoute
{
    /// <summary>A lone call goes straight to its grain, unless other calls to that silo are under way.</summary>
    Bypass,

    /// <summary>Callers of all rules share a message to the silo, which answers only from memory.</summary>
    Immediate,

    /// <summary>Callers of one rule share a message to the silo, which may wait for activations and storage.</summary>
    Shared,

    /// <summary>The calls go in one message to the nearest silo, which splits it.</summary>
    Split,

    /// <summary>Each bucket's grain gets a message. This answers all calls that the other routes have left.</summary>
    Grain,
}
