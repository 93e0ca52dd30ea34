namespace Throttle.Tests.Harness.Faults;

/// <summary>The figures of a cluster while all processors were busy.</summary>
/// <param name="Seconds">The length of the run.</param>
/// <param name="PerSecond">The requests per second.</param>
/// <param name="Failed">Requests that no bucket answered.</param>
/// <param name="Lost">The silos that the others declared dead.</param>
internal sealed record FullLoadFigures(double Seconds, double PerSecond, long Failed, int Lost);
