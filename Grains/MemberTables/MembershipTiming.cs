using Throttle.Grains.Membership;

namespace Throttle.Grains.MemberTables;

/// <summary>The pauses that a join must wait for. Only tests change them.</summary>
internal sealed class MembershipTiming
{
    /// <summary>The wait before a silo founds a cluster in an empty table.</summary>
    /// <remarks>Running silos reconnect within two seconds, and read the table every second.</remarks>
    public TimeSpan FoundingDelay { get; set; } = TimeSpan.FromSeconds(4);

    /// <summary>The time between this silo's signs of life, at most <see cref="ServerRows.SignInterval"/>.</summary>
    public TimeSpan SignInterval { get; set; } = ServerRows.SignInterval;
}
