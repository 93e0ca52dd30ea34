using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>Some entries of the audit log.</summary>
/// <param name="Entries">The entries, the newest first.</param>
/// <param name="Next">The place at which the next page begins; null on the last page.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.AuditPageWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AuditPageWire([property: Id(0)] AuditEntryWire[] Entries, [property: Id(1)] long? Next);
