namespace Throttle.Tests.Cluster.Applications;

/// <summary>A grain of the application, which takes the throttle in its constructor.</summary>
[Alias("tests.IWorkerGrain")]
public interface IWorkerGrain : IGrainWithStringKey
{
    /// <summary>Does work for the grain's key as the value of an attribute, if the throttle allows it.</summary>
    [Alias("TryWork")]
    Task<bool> TryWorkAsync(string attribute);
}
