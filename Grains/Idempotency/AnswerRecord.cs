using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Idempotency;

/// <summary>Some answers to edits, in storage.</summary>
[GenerateSerializer]
[Alias("throttle.AnswerRecord")]
internal sealed class AnswerRecord : ILogRecord<StoredAnswerWire>
{
    /// <inheritdoc/>
    [Id(0)]
    public long First { get; set; }

    /// <inheritdoc/>
    [Id(1)]
    public StoredAnswerWire[] Items { get; set; } = [];

    /// <inheritdoc/>
    [Id(2)]
    public Guid Stamp { get; set; }
}
