namespace Throttle.Grains.MemberTables;

/// <summary>The names that the messages of a failed join give to the user's settings.</summary>
/// <param name="ClusterId">The setting of the cluster's id.</param>
/// <param name="Timeout">The setting of the longest wait.</param>
internal sealed record JoinSettings(string ClusterId, string Timeout)
{
    public static JoinSettings OfServer { get; } = new("--cluster-id", "--join-timeout");

    public static JoinSettings OfOrleans { get; } = new("ClusterId", "MaxJoinAttemptTime");
}
