using System.ComponentModel;
using Throttle.Core.Audit;
using Throttle.Core.Time;

namespace Throttle.Grains.Interfaces;

/// <summary>An entry of the audit log, for wires and storage. See <see cref="AuditEntry"/>.</summary>
/// <param name="AtTicks">The instant of the change, in ticks.</param>
/// <param name="Author">Who made the change.</param>
/// <param name="Action">The kind of change.</param>
/// <param name="Rule">The id of the rule, or null.</param>
/// <param name="Bucket">The key of the bucket, or null.</param>
/// <param name="Before">The value before the change, or null.</param>
/// <param name="After">The value after the change, or null.</param>
/// <param name="Comment">The reason, or null.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.AuditEntryWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditEntryWire(
    [property: Id(0)] long AtTicks,
    [property: Id(1)] string Author,
    [property: Id(2)] string Action,
    [property: Id(3)] string? Rule,
    [property: Id(4)] string? Bucket,
    [property: Id(5)] string? Before,
    [property: Id(6)] string? After,
    [property: Id(7)] string? Comment)
{
    /// <summary>The same in all reports of one change; empty in entries of version 0.1.0.</summary>
    [Id(8)]
    public Guid Identity { get; init; }

    /// <summary>Converts an entry to its wire form.</summary>
    public static AuditEntryWire From(AuditEntry entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        return new(entry.At.UtcTicks, entry.Author, entry.Action, entry.Rule, entry.Key, entry.Before, entry.After, entry.Comment) { Identity = entry.Identity };
    }

    /// <summary>Converts the wire form back to an entry.</summary>
    public AuditEntry ToEntry() => new(Ticks.ToInstant(AtTicks), Author, Action, Rule, Bucket, Before, After, Comment) { Identity = Identity };
}
