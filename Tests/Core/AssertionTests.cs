using System.Diagnostics;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Throttle.Core;

namespace Throttle.Tests.Core;

public sealed class AssertionTests
{
    [Fact]
    public void Build_InEveryConfigurationButRelease_HasTheAssertions()
    {
        var core = typeof(IThrottle).Assembly;
        using var file = new PEReader(File.OpenRead(core.Location));
        var metadata = file.GetMetadataReader();

        var hasAssertions = metadata.MemberReferences.Any(member => metadata.GetString(metadata.GetMemberReference(member).Name) == nameof(Debug.Assert));

        Assert.Equal(core.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration != "Release", hasAssertions);
    }

    /// <summary>The listener of the test host throws an exception, which the product could catch.</summary>
    [Fact]
    public void Suite_OnAFailedAssertion_UsesTheListenerThatEndsTheProcess() => Assert.IsType<DefaultTraceListener>(Assert.Single(Trace.Listeners));
}
