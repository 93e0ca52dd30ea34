using Throttle.Core.Buckets;

namespace Throttle.Grains.Interfaces.Surrogates;

/// <summary>The request of a <see cref="DecisionSurrogate"/> that had an id. With it, the receiver can return the permits.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.RequestNoteWire")]
internal sealed record RequestNoteWire(
    [property: Id(0)] Guid Id,
    [property: Id(1)] long Content,
    [property: Id(2)] long Units,
    [property: Id(3)] long LifeTicks,
    [property: Id(4)] bool ReturnsAtEnd,
    [property: Id(5)] long Call,
    [property: Id(6)] Guid Secret,
    [property: Id(7)] bool IsHold)
{
    public static RequestNoteWire From(RequestNote note) => new(note.Id, note.Content, note.Units, note.LifeTicks, note.ReturnsAtEnd, note.Call, note.Secret, note.IsHold);

    public RequestNote ToNote() => new(Id, Content, Units, LifeTicks, ReturnsAtEnd) { Call = Call, Secret = Secret, IsHold = IsHold };
}
