using Throttle.Core.Local;
using Throttle.Core.Rules;

namespace Throttle.Tests.Core.Documents;

/// <summary>What the documents show runs. <see cref="SnippetTests"/> holds the texts together.</summary>
[Collection(ConsoleCollection.Name)]
public sealed class ExampleTests
{
    [Fact]
    public async Task First_OnAFullBucket_PrintsTheRemainingPermits()
    {
        var standard = Console.Out;
        await using var printed = new StringWriter();
        Console.SetOut(printed);
        try
        {
            await FirstExample.RunAsync();
        }
        finally
        {
            Console.SetOut(standard);
        }

        Assert.Equal("go, 19 left", printed.ToString().TrimEnd());
    }

    [Fact]
    public async Task Permit_TwiceWithinItsInterval_CallsOnce()
    {
        await using var throttle = new LocalThrottle(LimitBy.Spacing("permits", "1h", 0, "api"));
        var example = new PermitExample();

        await example.RunAsync(throttle);
        await example.RunAsync(throttle);

        Assert.Equal(1, example.Calls);
    }
}
