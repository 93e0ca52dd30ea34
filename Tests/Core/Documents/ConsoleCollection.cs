namespace Throttle.Tests.Core.Documents;

/// <summary>Tests that replace the standard output of the process. They run alone, so that they read no other test's output.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ConsoleCollection
{
    public const string Name = "console";
}
