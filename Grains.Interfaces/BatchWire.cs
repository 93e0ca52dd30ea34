using System.ComponentModel;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Grains.Interfaces;

/// <summary>
/// Calls to many buckets in one message: for permits under rules, or for what limits that come with the calls are asked. The arrays of
/// the calls are of one length.
/// </summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.BatchWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BatchWire
{
    /// <summary>The first parts of the buckets' <see cref="BucketGrainKey"/>s, each once: rules, or spaces with their sign.</summary>
    [Id(0)]
    public string[] Owners { get; init; } = [];

    /// <summary>The owner of each call's bucket, by its place.</summary>
    [Id(1)]
    public int[] OwnerOf { get; init; } = [];

    /// <summary>The rest of each call's key.</summary>
    [Id(2)]
    public string[] Keys { get; init; } = [];

    /// <summary>The permits that each call asks for; none where limits come with the calls.</summary>
    [Id(3)]
    public long[] Permits { get; init; } = [];

    /// <summary>What each call asks for; none where rules have the limits.</summary>
    [Id(4)]
    public InlineCallWire[] InlineCalls { get; init; } = [];

    /// <summary>The version of the rules that the caller works with.</summary>
    [Id(5)]
    public long RulesVersion { get; init; }

    /// <summary>What the limit of each call depends on; empty if no rule needs it. See <see cref="IBucketGrain"/>.</summary>
    [Id(6)]
    public string?[] Callers { get; init; } = [];

    /// <summary>The grant that each call returns, if the calls take no permits. A reply then shows the bucket afterwards.</summary>
    [Id(7)]
    public OpWire[]? Returns { get; init; }

    /// <summary>Whether to leave a bucket unasked unless it answers at once, so that no call delays another.</summary>
    [Id(8)]
    public bool IsImmediate { get; init; }

    /// <summary>The <see cref="BucketReply.Owner"/> that last answered for all of these buckets; 0 if the caller does not know it.</summary>
    [Id(9)]
    public int Silo { get; init; }

    /// <summary>What the limit of a call depends on; null if the rule has one limit for all, or if the caller does not know it.</summary>
    public string? CallerOf(int place) => Callers.Length == 0 ? null : Callers[place];

    /// <summary>The key of the grain of a call's bucket.</summary>
    public string GrainKey(int place) => BucketGrainKey.Of(Owners[OwnerOf[place]], Keys[place]);

    /// <summary>Some of the calls.</summary>
    /// <param name="places">Their places, in order.</param>
    public BatchWire Only(int[] places) => this with
    {
        OwnerOf = Array.ConvertAll(places, i => OwnerOf[i]),
        Keys = Array.ConvertAll(places, i => Keys[i]),
        Permits = Permits.Length == 0 ? [] : Array.ConvertAll(places, i => Permits[i]),
        Callers = Callers.Length == 0 ? [] : Array.ConvertAll(places, i => Callers[i]),
        Returns = Returns is null ? null : Array.ConvertAll(places, i => Returns[i]),
        InlineCalls = InlineCalls.Length == 0 ? [] : Array.ConvertAll(places, i => InlineCalls[i]),
    };
}
