namespace Throttle.Tests.Cli;

public sealed class BundleTests
{
    [Fact]
    public void Command_AsBuilt_HasNoCompilerLibrary()
    {
        var dependencies = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "throttle.deps.json"));

        Assert.Contains("Orleans.Runtime.dll", dependencies, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"/(Microsoft\.CodeAnalysis|Humanizer|System\.Composition)[\w.]*\.dll", dependencies);
    }
}
