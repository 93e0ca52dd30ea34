using Throttle.Core.Idempotency;

namespace Throttle.Grains.Interfaces;

/// <summary>A <see cref="StoredAnswer"/>, for wires and storage.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.StoredAnswerWire")]
internal sealed record StoredAnswerWire([property: Id(0)] Guid Name, [property: Id(1)] Guid Content, [property: Id(2)] long At, [property: Id(3)] byte[]? Answer)
{
    public static StoredAnswerWire From(StoredAnswer call) => new(call.Name, call.Content, call.At, call.Answer);

    public StoredAnswer ToAnswer() => new(Name, Content, At, Answer);
}
