namespace Throttle.Tests.Simulation.Stories;

/// <summary>Work that is handed over to a queue. The caller repeats this with the same id until it has an answer.</summary>
/// <param name="At">The instant in ticks since the beginning.</param>
/// <param name="Caller">The name of the process that asks.</param>
/// <param name="Key">The key of the queue.</param>
/// <param name="Number">The id of the work.</param>
internal sealed record Enqueue(long At, string Caller, string Key, int Number) : Step(At)
{
    public string Rule { get; init; } = RuleChoice.Queue;

    /// <summary>The size of the payload.</summary>
    public int Bytes { get; init; }

    public override bool Do(Run run) => run.Ready(Caller) is not null && run.Watch(run.Work[Rule].EnqueueAsync(run, this));

    public override string ToString() => $"{Caller} hands over the work {Number} to '{Rule}' for '{Key}'";
}
