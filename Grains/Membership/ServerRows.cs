namespace Throttle.Grains.Membership;

/// <summary>Recognizes Throttle's own servers in the membership table. They write heartbeats more often than Orleans does.</summary>
internal static class ServerRows
{
    /// <summary>The start of the name of each silo that gives a sign of life every <see cref="SignInterval"/>.</summary>
    public const string ServerName = "ThrottleServer_";

    public static readonly TimeSpan SignInterval = TimeSpan.FromSeconds(2);

    public static bool IsServer(MembershipEntry row) => row.SiloName?.StartsWith(ServerName, StringComparison.Ordinal) == true;
}
