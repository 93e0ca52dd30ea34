namespace Throttle.Tests.Cluster.Silo;

/// <summary>Tests that set variables of the environment run alone, because every server and child process that starts meanwhile would read them.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class EnvironmentCollection
{
    public const string Name = "environment";
}
