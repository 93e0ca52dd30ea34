using System.Diagnostics;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation;

public sealed class AssertionTests
{
    [Fact]
    public void Run_WithAFailedAssertion_EndsThereWithItsMessage()
    {
        var (timeline, hasGoneOn) = (new Timeline(seed: 1), false);

        // Trace has the listeners of Debug, and is also compiled in Release.
        timeline.Add(1, "an assertion fails", () => Trace.Assert(false, "One is two."));
        timeline.Add(2, "a later event", () => hasGoneOn = true);
        timeline.Run(3);

        Assert.Contains("One is two.", timeline.Error?.Message, StringComparison.Ordinal);
        Assert.False(hasGoneOn);
    }
}
