using System.ComponentModel;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Rules;

/// <summary>A part of the cluster's overrides in storage.</summary>
[GenerateSerializer]
[Alias("throttle.OverrideRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OverrideRecord
{
    /// <summary>The overrides.</summary>
    [Id(0)]
    public OverridePageWire? Page { get; set; }
}
