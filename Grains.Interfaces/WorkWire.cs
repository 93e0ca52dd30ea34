using System.ComponentModel;
using Throttle.Core.Queues;

namespace Throttle.Grains.Interfaces;

/// <summary>New work for a queue.</summary>
/// <param name="Id">An id that the caller chooses, unique among the work of the same key: 1 to 200 visible ASCII characters.</param>
/// <param name="Payload">The data for the processor, at most 64 KiB.</param>
/// <param name="ContentType">The content type of the payload, or null.</param>
/// <param name="TraceParent">The trace of the work, or null.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.WorkWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record WorkWire(
    [property: Id(0)] string Id,
    [property: Id(1)] byte[] Payload,
    [property: Id(2)] string? ContentType = null,
    [property: Id(3)] string? TraceParent = null)
{
    /// <summary>Converts work to its wire form.</summary>
    public static WorkWire From(in Work work) => new(work.Id, work.Payload.ToArray(), work.ContentType, work.TraceParent);

    /// <summary>Converts the wire form back to work, and checks it.</summary>
    /// <exception cref="ArgumentException">A value is out of range; the message names the value and the range.</exception>
    public Work ToWork()
    {
        var work = new Work(Id, Payload, ContentType) { TraceParent = TraceParent };
        work.Check();
        return work;
    }
}
