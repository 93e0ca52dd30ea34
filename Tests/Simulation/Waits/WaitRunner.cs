using System.Diagnostics;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation.Waits;

/// <summary>Runs the stories of waiting callers for many seeds, and prints those that break a promise.</summary>
internal static class WaitRunner
{
    /// <returns>0 if every promise was kept.</returns>
    public static int Run(Seeds seeds, TextWriter output, FileInfo? traceFile)
    {
        Timeline.UseOneThread();
        var watch = Stopwatch.StartNew();
        var modes = Enum.GetValues<SiloMode>();
        var count = 0;
        var broken = 0;
        long waited = 0;
        foreach (var seed in seeds)
        {
            using var trace = traceFile?.CreateText();
            var story = new WaitStoryWriter(seed).Write();
            var violation = SimulatedBookHost.Run(seed, story, modes[seed % (ulong)modes.Length], trace is null ? null : trace.WriteLine);
            count++;
            waited += story.Callers.Count(caller => caller.WentAt is not null);
            if (violation is not null)
            {
                broken++;
                output.WriteLine($"seed {seed} is BROKEN ({story.Engine}). {violation}");
                Array.ForEach(story.Rules, rule => output.WriteLine($"    {rule}, by [{string.Join(", ", rule.Key)}], {rule.Durability}"));
            }
        }

        output.WriteLine($"{count} seeds, {broken} broken, {waited} callers gone in {watch.Elapsed.TotalSeconds:0} s");
        return broken == 0 ? 0 : 1;
    }
}
