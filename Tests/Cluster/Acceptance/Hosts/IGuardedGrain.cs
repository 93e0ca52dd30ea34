namespace Throttle.Tests.Cluster.Acceptance;

/// <summary>A grain whose methods run the protected handler.</summary>
[Alias("tests.IGuardedGrain")]
public interface IGuardedGrain : IGrainWithGuidKey
{
    [Alias("Run")]
    Task RunAsync(string user, string? plan, string? words, int workSeconds);

    [Alias("WaitAndRun")]
    Task WaitAndRunAsync(string user, string? plan, string? words, int workSeconds);
}
