namespace Throttle.Grains.Membership;

/// <summary>Recognizes the silos that write heartbeats more often than Orleans does: servers, and others with their membership table.</summary>
internal static class ServerRows
{
    /// <summary>The start of the name or the role of each silo that gives a sign of life every <see cref="SignInterval"/>.</summary>
    public const string ServerName = "ThrottleServer_";

    public static readonly TimeSpan SignInterval = TimeSpan.FromSeconds(2);

    public static bool IsServer(MembershipEntry row) => IsMark(row.SiloName) || IsMark(row.RoleName);

    /// <summary>Marks a silo's own row. An application may depend on the name of its silo, so the role gets the mark.</summary>
    public static void Mark(MembershipEntry row)
    {
        if (!IsServer(row))
        {
            row.RoleName = ServerName + row.RoleName;
        }
    }

    private static bool IsMark(string? text) => text?.StartsWith(ServerName, StringComparison.Ordinal) == true;
}
