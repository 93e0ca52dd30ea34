using System.ComponentModel;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Grains.Interfaces;

/// <summary>An algorithm and its numbers, for wires and storage. The fields of the algorithm define the order of the numbers.</summary>
/// <param name="Algorithm">The name of the algorithm in rule files.</param>
/// <param name="Numbers">Its numbers, in the order of its fields.</param>
/// <param name="Texts">Its texts, in the order of its fields.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.LimitWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LimitWire(
    [property: Id(0)] string Algorithm,
    [property: Id(1)] long[] Numbers,
    [property: Id(2)] string?[] Texts)
{
    /// <summary>Converts a limit to its wire form.</summary>
    public static LimitWire From(LimiterSpec limit)
    {
        ArgumentNullException.ThrowIfNull(limit);
        var (numbers, texts) = RuleFields.Pack(limit);
        return new(limit.Algorithm, numbers, texts);
    }

    /// <summary>Converts the wire form back to a limit.</summary>
    /// <exception cref="FormatException">The limit uses something that this version does not know.</exception>
    public LimiterSpec ToSpec() => RuleFields.UnpackLimit(Algorithm, Numbers, Texts);
}
