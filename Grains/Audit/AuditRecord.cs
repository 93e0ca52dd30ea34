using System.ComponentModel;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Audit;

/// <summary>A part of the cluster's audit log in storage.</summary>
[GenerateSerializer]
[Alias("throttle.AuditRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AuditRecord : ILogRecord<AuditEntryWire>
{
    /// <inheritdoc/>
    [Id(0)]
    public long First { get; set; }

    /// <inheritdoc/>
    [Id(1)]
    public AuditEntryWire[] Items { get; set; } = [];

    /// <inheritdoc/>
    [Id(2)]
    public Guid Stamp { get; set; }
}
