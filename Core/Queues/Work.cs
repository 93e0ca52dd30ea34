using System.Diagnostics;

namespace Throttle.Core.Queues;

/// <summary>Work to add to a queue.</summary>
/// <param name="Id">
/// An id that the caller chooses, unique among the work of the same key. Adding work with the same id again has no effect.
/// </param>
/// <param name="Payload">The data for the processor, at most <see cref="WorkLimits.MaxPayloadBytes"/>. Do not change it afterwards.</param>
/// <param name="ContentType">The content type of the payload, or null.</param>
public readonly record struct Work(string Id, ReadOnlyMemory<byte> Payload, string? ContentType = null)
{
    /// <summary>Creates work in the caller's trace, for an object initializer, which must set the <see cref="Id"/>.</summary>
    public Work()
        : this("", default)
    {
    }

    /// <summary>
    /// The trace of the work, as the value of a <c>traceparent</c> header (W3C Trace Context). By default it is the caller's trace, or null
    /// when there is none.
    /// </summary>
    public string? TraceParent { get; init; } = Activity.Current is { IdFormat: ActivityIdFormat.W3C } caller ? caller.Id : null;

    /// <summary>Whether both have the same values. Payloads are compared by their bytes.</summary>
    public bool Equals(Work other) =>
        (Id, ContentType, TraceParent) == (other.Id, other.ContentType, other.TraceParent) && Payload.Span.SequenceEqual(other.Payload.Span);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Id, Payload.Length);

    /// <summary>Throws if a value is out of range.</summary>
    /// <exception cref="ArgumentException">
    /// The id, the payload or the content type is out of range; the message names the value and the range.
    /// </exception>
    public void Check()
    {
        var fault = WorkLimits.FaultOfId(Id) ?? WorkLimits.FaultOfPayload(Payload.Length) ?? WorkLimits.FaultOfContentType(ContentType)
            ?? WorkLimits.FaultOfTraceParent(TraceParent);
        if (fault is not null)
        {
            throw new ArgumentException(fault);
        }
    }
}
