namespace Throttle.Tests.Simulation.Waits;

/// <summary>How long after its granted instant a caller may go; see docs/algorithms.md.</summary>
internal enum AllowedLateness
{
    None,

    /// <summary>A stall or a restart has delayed a caller that may wait: 100 ms, or a tenth of the rule's period.</summary>
    Tolerance,

    /// <summary>A crash has delayed the answer to a caller that may not wait.</summary>
    Any,
}
