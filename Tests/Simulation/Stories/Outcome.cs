namespace Throttle.Tests.Simulation.Stories;

/// <summary>The result of a run.</summary>
/// <param name="Steps">The number of events.</param>
/// <param name="Faults">The number of faults that were injected.</param>
/// <param name="Happened">How often each kind of step happened.</param>
/// <param name="Hash">A number that depends on every event.</param>
/// <param name="Violations">The broken promises, in words.</param>
internal sealed record Outcome(long Steps, int Faults, IReadOnlyDictionary<string, long> Happened, ulong Hash, string[] Violations)
{
    /// <summary>The beginning of the violation of a run that has ended with an exception.</summary>
    public const string Failed = "The simulation failed:";

    /// <summary>Whether both runs break a promise, or both end with an exception. A story without some of its steps can fail for another reason.</summary>
    public bool IsBrokenLike(Outcome other) => Violations.Length > 0 && HasFailed == other.HasFailed;

    private bool HasFailed => Violations is [var first, ..] && first.StartsWith(Failed, StringComparison.Ordinal);
}
