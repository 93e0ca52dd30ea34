using System.ComponentModel;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces;

/// <summary>One version of the rules, for wires and storage. See <see cref="RuleVersion"/>.</summary>
/// <param name="Number">The number of the version.</param>
/// <param name="AtTicks">The instant of the edit, in ticks.</param>
/// <param name="Author">Who made the edit.</param>
/// <param name="Comment">The reason, or null.</param>
/// <param name="Added">The number of new rules.</param>
/// <param name="Removed">The number of removed rules.</param>
/// <param name="Changed">The number of changed rules.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RuleVersionWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RuleVersionWire(
    [property: Id(0)] long Number,
    [property: Id(1)] long AtTicks,
    [property: Id(2)] string Author,
    [property: Id(3)] string? Comment,
    [property: Id(4)] int Added,
    [property: Id(5)] int Removed,
    [property: Id(6)] int Changed)
{
    /// <summary>Converts a version to its wire form.</summary>
    public static RuleVersionWire From(RuleVersion version)
    {
        ArgumentNullException.ThrowIfNull(version);
        return new(version.Number, version.At.UtcTicks, version.Note.Author, version.Note.Comment, version.Added, version.Removed, version.Changed);
    }

    /// <summary>Converts the wire form back to a version.</summary>
    public RuleVersion ToVersion() => new(Number, Ticks.ToInstant(AtTicks), new(Author, Comment), Added, Removed, Changed);
}
