using System.ComponentModel;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Rules;

/// <summary>A part of the history of the cluster's rules in storage.</summary>
[GenerateSerializer]
[Alias("throttle.RuleHistoryRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RuleHistoryRecord : ILogRecord<RuleVersionRecord>
{
    /// <inheritdoc/>
    [Id(0)]
    public long First { get; set; }

    /// <inheritdoc/>
    [Id(1)]
    public RuleVersionRecord[] Items { get; set; } = [];

    /// <inheritdoc/>
    [Id(2)]
    public Guid Stamp { get; set; }
}
