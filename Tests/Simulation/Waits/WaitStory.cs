using Throttle.Core.Rules;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>Rules, and callers that may wait under several of them.</summary>
internal sealed record WaitStory(WaitEngine Engine, Rule[] Rules, Caller[] Callers)
{
    /// <summary>Whether the callers are a batch of equal calls, which must end almost as early as the rules allow.</summary>
    public bool IsBatch { get; init; }

    /// <summary>The time for which the process of the callers stands still while they wait.</summary>
    public TimeSpan Stall { get; init; }

    /// <summary>How much later than its granted instant a caller may go, in ticks. Writes and messages take time.</summary>
    public long Slack => Engine == WaitEngine.SlowSilos ? 30 * TimeSpan.TicksPerMillisecond : 0;
}
