using System.ComponentModel;
using Throttle.Core.Regions;

namespace Throttle.Grains.Interfaces;

/// <summary>A <see cref="RegionEntry"/> inside a cluster.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.CountWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CountWire
{
    /// <summary>The id of the rule.</summary>
    [Id(0)]
    public required string Rule { get; init; }

    /// <summary>The key of the bucket within the rule.</summary>
    [Id(1)]
    public required string Key { get; init; }

    /// <summary>Identifies the count.</summary>
    [Id(2)]
    public long Count { get; init; }

    /// <summary>The version at which the count started; 0 when it is older than the sender's run.</summary>
    [Id(3)]
    public long Start { get; init; }

    /// <summary>The version of the latest change.</summary>
    [Id(4)]
    public long Version { get; init; }

    /// <summary>The permits granted.</summary>
    [Id(5)]
    public long Consumed { get; init; }

    /// <summary>The permits returned.</summary>
    [Id(6)]
    public long Returned { get; init; }

    /// <summary>The permits that the sender's bucket is missing.</summary>
    [Id(7)]
    public long Outstanding { get; init; }

    /// <summary>Converts an entry to its wire form.</summary>
    public static CountWire From(in RegionEntry entry) => new()
    {
        Rule = entry.Rule,
        Key = entry.Key,
        Count = entry.Count,
        Start = entry.Start,
        Version = entry.Version,
        Consumed = entry.Consumed,
        Returned = entry.Returned,
        Outstanding = entry.Outstanding,
    };

    /// <summary>Converts the wire form back to an entry.</summary>
    public RegionEntry ToEntry() => new(Rule, Key, Count, Start, Version, Consumed, Returned, Outstanding);
}
