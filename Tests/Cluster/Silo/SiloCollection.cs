namespace Throttle.Tests.Cluster.Silo;

/// <summary>Tests that start whole servers run one at a time.</summary>
[CollectionDefinition(Name)]
public sealed class SiloCollection
{
    public const string Name = "silo";
}
