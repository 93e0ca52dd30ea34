namespace Throttle.Replicas;

/// <summary>The reason why a replica shares no limits.</summary>
/// <param name="Health">The reason without addresses, because anybody may read the health.</param>
/// <param name="Detail">The cause, for the log.</param>
internal sealed record ReplicaProblem(string Health, string Detail)
{
    public const string UnreachableAdvice =
        "Let the replicas reach each other's Port and AdvertisedAddress, or run a Throttle server and call AddThrottleRemote.";

    private const string Alone = "so this replica counts short limits alone, and on-error decides the rest.";

    public static ReplicaProblem NoAddress { get; } = new($"AddThrottleRedis has no address of Redis, {Alone}", "") { IsFault = true };

    /// <summary>Whether only another deployment can mend it.</summary>
    public bool IsFault { get; private init; }

    /// <summary>The part of a problem that tells it from the last one. The ports of the others change with each deployment.</summary>
    public string Cause { get; private init; } = Detail;

    public static ReplicaProblem OfRedis(string detail) => new($"Redis cannot be used, {Alone}", detail);

    public static ReplicaProblem OfPeers(string peers) =>
        new($"Other replicas cannot be reached, {Alone} {UnreachableAdvice}", $"They are at {peers}.") { Cause = "peers" };

    public static ReplicaProblem OfJoin(string detail) => new($"Joining the other replicas has failed, {Alone}", detail);
}
