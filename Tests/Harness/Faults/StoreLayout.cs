namespace Throttle.Tests.Harness.Faults;

/// <summary>The way in which the silos reach their store.</summary>
internal enum StoreLayout
{
    /// <summary>One server, by its address.</summary>
    Single,

    /// <summary>A primary with a replica, behind one host name.</summary>
    Named,

    /// <summary>A primary with a replica, through three sentinels.</summary>
    Sentinel,
}
