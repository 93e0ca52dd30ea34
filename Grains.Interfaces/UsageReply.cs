using System.ComponentModel;

namespace Throttle.Grains.Interfaces;

/// <summary>The answer to a usage report.</summary>
/// <param name="Epoch">When this number changes, earlier reports may be lost, and the node must send everything again.</param>
/// <param name="BeginAfter">Null when the report was accepted. Otherwise the node must start a new count later than this instant.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.UsageReply")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UsageReply(
    [property: Id(0)] Guid Epoch,
    [property: Id(1)] long? BeginAfter);
