using System.ComponentModel;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces;

/// <summary>An override, for wires and storage. <see cref="OverrideFields"/> defines the order of the numbers.</summary>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Key">The key or the pattern.</param>
/// <param name="Author">Who set the override.</param>
/// <param name="Numbers">The numbers, in the order of the fields.</param>
/// <param name="Texts">The texts, in the order of the fields.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.OverrideWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OverrideWire(
    [property: Id(0)] string Rule,
    [property: Id(1)] string Key,
    [property: Id(2)] string Author,
    [property: Id(3)] long[] Numbers,
    [property: Id(4)] string?[] Texts)
{
    /// <summary>The instant in ticks at which the cluster has stored the override; 0 before version 0.4.0.</summary>
    [Id(5)]
    public long SetAt { get; init; }

    /// <summary>The instant in ticks at which it was removed or replaced; 0 if it is still set.</summary>
    [Id(6)]
    public long RemovedAt { get; init; }

    /// <summary>Converts an override to its wire form.</summary>
    public static OverrideWire From(KeyOverride value)
    {
        ArgumentNullException.ThrowIfNull(value);
        var (numbers, texts) = OverrideFields.Pack(value);
        return new(value.Rule, value.Key, value.Note.Author, numbers, texts);
    }

    /// <summary>Converts the wire form back to an override.</summary>
    /// <exception cref="FormatException">The override uses something that this version does not know.</exception>
    public KeyOverride ToOverride() => OverrideFields.Unpack(Rule, Key, Author, Numbers, Texts);

    internal DatedOverride ToDated() => new(ToOverride(), Math.Max(ChangeClock.Unknown, SetAt), RemovedAt == 0 ? Ticks.Never : RemovedAt);
}
