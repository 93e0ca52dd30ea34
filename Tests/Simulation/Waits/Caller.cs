using Throttle.Core;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>One call of a story, and what became of it.</summary>
/// <param name="At">The time of the call after the start of the story.</param>
/// <param name="Request">The request.</param>
internal sealed record Caller(TimeSpan At, ThrottleRequest Request)
{
    /// <summary>The process that calls.</summary>
    public int Process { get; init; }

    /// <summary>Whether the caller gets a delay and waits itself, as over HTTP.</summary>
    public bool Reserves { get; init; }

    /// <summary>The time after which the caller gives up; null if it does not.</summary>
    public TimeSpan? CancelsAfter { get; init; }

    /// <summary>The time for which the caller holds its leases after it has gone.</summary>
    public TimeSpan Works { get; init; }

    /// <summary>Whether every rule has room for the call at once.</summary>
    public bool IsInnocent { get; init; }

    /// <summary>The instant of the answer, in ticks; null if the call was cancelled.</summary>
    public long? AnsweredAt { get; set; }

    /// <summary>The instant at which the caller has gone, in ticks; null if it has not.</summary>
    public long? WentAt { get; set; }

    public AllowedLateness Lateness { get; set; }

    /// <summary>The answer; null if the call was cancelled.</summary>
    public Decision? Decision { get; set; }

    public override string ToString() =>
        $"the call at {At.TotalSeconds} s in process {Process} ({Request.Attributes}, cost {Request.Cost}, rule {Request.Rule ?? "any"}, "
        + $"id {Request.Id?.Text ?? "none"}, wait {Request.MaxWait.TotalSeconds} s, cancels after {CancelsAfter?.TotalSeconds} s)";
}
