using System.ComponentModel;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Rules;

/// <summary>The cluster's rules in storage.</summary>
[GenerateSerializer]
[Alias("throttle.RulesRecord")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RulesRecord
{
    /// <summary>The rules; null if nobody has set any yet.</summary>
    [Id(0)]
    public RuleSetWire? Rules { get; set; }

    /// <summary>Their version. The versions before it are in records of their own.</summary>
    [Id(1)]
    public RuleVersionRecord? Latest { get; set; }
}
