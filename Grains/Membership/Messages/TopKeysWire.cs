using Throttle.Core.Usage;

namespace Throttle.Grains.Membership;

/// <summary>The keys of one rule with the most decisions; see <see cref="TopKeys"/>.</summary>
/// <param name="Rule">The rule's id.</param>
/// <param name="Missing">The most decisions of a key that is not in the list.</param>
/// <param name="Keys">The keys.</param>
/// <param name="Counts">The most decisions of each key.</param>
/// <param name="Errors">How much lower each true number may be.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.TopKeysWire")]
internal sealed record TopKeysWire(
    [property: Id(0)] string Rule,
    [property: Id(1)] long Missing,
    [property: Id(2)] string[] Keys,
    [property: Id(3)] long[] Counts,
    [property: Id(4)] long[] Errors)
{
    /// <summary>Converts keys to their wire form.</summary>
    public static TopKeysWire From(TopKeys keys) => new(
        keys.Rule, keys.Missing, [.. keys.Keys.Select(key => key.Key)], [.. keys.Keys.Select(key => key.Count)], [.. keys.Keys.Select(key => key.Error)]);

    /// <summary>Converts the wire form back to keys.</summary>
    public TopKeys ToKeys() => new(Rule, Missing, [.. Keys.Select((key, i) => new TopKey(Rule, key, Counts[i], Errors[i]))]);
}
