using System.ComponentModel;

namespace Throttle.Core.Usage;

/// <summary>A node and one of its counts. Each count starts at zero and never decreases.</summary>
/// <param name="Node">The name of the node.</param>
/// <param name="Incarnation">When the count started, in ticks. Later counts have larger numbers.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct UsageSource(string Node, long Incarnation)
{
    /// <summary>Returns the id of the slots for this count.</summary>
    public override string ToString() => string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{Node}#{Incarnation}");
}
