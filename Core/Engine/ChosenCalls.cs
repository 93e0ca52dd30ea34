namespace Throttle.Core.Engine;

/// <summary>The calls of a request, after <see cref="WrittenKeys"/> has chosen their keys.</summary>
/// <param name="Calls">The calls whose keys are known.</param>
/// <param name="Failed">
/// The other calls, each with its failure as the answer; null if there are none. A guess could charge the wrong bucket.
/// </param>
internal readonly record struct ChosenCalls(BucketCall[] Calls, BucketRequests? Failed)
{
    /// <summary>Whether the failures decide the request, so that no bucket must be asked.</summary>
    public bool IsDecidedByFailure => Failed is not null && (Calls.Length == 0 || Failed.IsStopped);
}
