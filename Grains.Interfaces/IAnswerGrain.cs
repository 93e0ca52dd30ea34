namespace Throttle.Grains.Interfaces;

/// <summary>Keeps the answers to calls with an idempotency key. <see cref="Core.Idempotency.AnswerTable"/> describes the methods.</summary>
[Alias("throttle.IAnswerGrain")]
internal interface IAnswerGrain : IGrainWithStringKey
{
    /// <summary>The key of the grain for edits, which stores its answers.</summary>
    const string Edits = "edits";

    /// <summary>The key of the grain for all other calls, which keeps its answers in memory.</summary>
    const string Others = "others";

    [Alias("Begin")]
    ValueTask<StoredAnswerWire?> BeginAsync(StoredAnswerWire call);

    [Alias("End")]
    ValueTask EndAsync(StoredAnswerWire call);
}
