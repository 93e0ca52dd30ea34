using Throttle.Core.Time;
using Throttle.Core.Usage;

namespace Throttle.Grains.Membership;

/// <summary>The state of a silo; see <see cref="NodeDetails"/>.</summary>
/// <param name="Version">The version of the program.</param>
/// <param name="StartedAtTicks">The start of the silo, in ticks.</param>
/// <param name="RulesVersion">The version of the rules that the silo applies.</param>
/// <param name="Buckets">The number of buckets on the silo.</param>
/// <param name="Writes">The writes to storage.</param>
/// <param name="WriteErrors">The failed ones.</param>
/// <param name="WriteLatencies">How long the writes took.</param>
/// <param name="Peers">The regions to which the silo reports grants.</param>
/// <param name="PeersBehind">The number of changes that each of them does not know yet.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.SiloDetailsWire")]
internal sealed record SiloDetailsWire(
    [property: Id(0)] string Version,
    [property: Id(1)] long StartedAtTicks,
    [property: Id(2)] long RulesVersion,
    [property: Id(3)] long Buckets,
    [property: Id(4)] long Writes,
    [property: Id(5)] long WriteErrors,
    [property: Id(6)] long[] WriteLatencies,
    [property: Id(7)] string[] Peers,
    [property: Id(8)] long[] PeersBehind)
{
    /// <inheritdoc cref="StorageDetails.Problem"/>
    [Id(9)]
    public string? StorageProblem { get; init; }

    /// <summary>The heartbeats that the silo has written to its store; null from an own silo, and from version 0.3.0.</summary>
    [Id(10)]
    public long? Heartbeats { get; init; }

    /// <summary>The active hosts that do not answer the silo; null from version 0.4.0.</summary>
    [Id(11)]
    public SiloAddress[]? Unreachable { get; init; }

    /// <summary>The hosts that have just answered it, and neither stop nor report a fault; null from version 0.4.0.</summary>
    [Id(12)]
    public SiloAddress[]? Reached { get; init; }

    /// <summary>Whether the silo has found a fault for which it must be replaced.</summary>
    [Id(13)]
    public bool IsFaulty { get; init; }

    /// <summary>Converts the wire form to the details of a node.</summary>
    public NodeDetails ToDetails() => new(
        Version,
        Ticks.ToInstant(StartedAtTicks),
        RulesVersion,
        Buckets,
        new(Writes, WriteErrors, WriteLatencies) { Problem = StorageProblem },
        [.. Peers.Select((name, i) => new PeerStatus(name, PeersBehind[i]))])
    {
        Unreachable = Array.ConvertAll(Unreachable ?? [], silo => silo.ToParsableString()),
    };
}
