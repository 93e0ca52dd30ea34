using System.Text.RegularExpressions;

namespace Throttle.Tests.Simulation;

/// <summary>A seed determines every event.</summary>
[Trait("Category", "Exhaustive")]
public sealed partial class ReplayTests
{
    [Fact]
    public async Task Run_OfOneSeedAgain_HasTheSameEvents()
    {
        using var stopping = new CancellationTokenSource();
        var load = Enumerable.Range(0, Environment.ProcessorCount).Select(_ => KeepBusy(stopping.Token)).ToArray();
        var first = await HashesAsync("2");
        await stopping.CancelAsync();
        Array.ForEach(load, thread => thread.Join());

        // The other run has another seed before this one, and a machine that is less busy.
        var later = await HashesAsync("1-2");

        Assert.Single(first);
        Assert.Equal(2, later.Distinct(StringComparer.Ordinal).Count());
        Assert.Equal(first[0], later[1]);
    }

    private static async Task<string[]> HashesAsync(string seeds) =>
        [.. Hash().Matches(await SimulatedSeeds.RunAsync("--seeds", seeds)).Select(match => match.Value)];

    private static Thread KeepBusy(CancellationToken cancellationToken)
    {
        var thread = new Thread(() =>
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                Thread.SpinWait(1000);
            }
        });
        thread.Start();
        return thread;
    }

    [GeneratedRegex("[0-9a-f]{16}")]
    private static partial Regex Hash();
}
