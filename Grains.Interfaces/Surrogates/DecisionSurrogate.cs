namespace Throttle.Grains.Interfaces.Surrogates;

/// <summary>A <see cref="Core.Decision"/> in a call between the application's grains.</summary>
[GenerateSerializer]
[Immutable]
[Alias("throttle.DecisionSurrogate")]
internal readonly record struct DecisionSurrogate(
    [property: Id(0)] RuleDecisionWire[] Rules,
    [property: Id(1)] int Decisive,
    [property: Id(2)] bool IsAllowed,
    [property: Id(3)] long DelayTicks,
    [property: Id(4)] long AtTicks,
    [property: Id(5)] RequestNoteWire? Request,
    [property: Id(6)] string? Hold,
    [property: Id(7)] bool IsRepeated,
    [property: Id(8)] bool IsReturned = false);
