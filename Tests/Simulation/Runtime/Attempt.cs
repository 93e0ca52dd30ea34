using Throttle.Core.Queues;

namespace Throttle.Tests.Simulation.Runtime;

/// <summary>An attempt to do queued work.</summary>
/// <param name="Silo">The silo that made the attempt.</param>
/// <param name="Rule">The id of the rule.</param>
/// <param name="Key">The key of the queue.</param>
/// <param name="Id">The id of the work.</param>
/// <param name="From">The instant at which it began, in ticks.</param>
internal sealed record Attempt(Silo Silo, string Rule, string Key, string Id, long From)
{
    /// <summary>The instant at which it ended; null if it runs, or if the silo ended before.</summary>
    public long? To { get; set; }

    /// <summary>The answer of the receiver; null if it gave none.</summary>
    public WorkResult? Result { get; set; }

    /// <summary>Whether the work was done.</summary>
    public bool IsDone => Result?.Kind == WorkResultKind.Done;
}
