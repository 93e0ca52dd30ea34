using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Every ready process asks for so many new keys that each silo would own some.</summary>
internal sealed record ExpectAnswers(long At, Expected Expected) : Step(At)
{
    private const int KeysEach = 8;
    private const long QuickTicks = TimeSpan.TicksPerSecond / 2;

    private string[] Rules => Expected == Expected.MemoryBuckets ? ["plain-tokens"] : ["plain-tokens", "plain-credits", "plain-queue"];

    public override bool Do(Run run)
    {
        // Nobody probes the link to a silo before that has joined.
        var knownAt = run.Cluster.LatestJoinAt + PartialFaults.UntilKnown;
        if (Expected == Expected.QuickAnswers && knownAt > At)
        {
            run.Cluster.Timeline.Add(knownAt, $"{this}", () => (this with { At = knownAt }).Do(run));
            return true;
        }

        string[] callers = Expected == Expected.QuickAnswers ? Story.Silos : [.. Story.Silos, .. Story.Programs];
        var ready = callers.Select(run.Ready).OfType<Node>().ToArray();
        if (!ready.OfType<Silo>().Any())
        {
            run.Violations.Add($"No silo is ready at {Run.Seconds(At)}");
        }

        foreach (var node in ready)
        {
            foreach (var rule in Rules)
            {
                run.Watch(AskAsync(run, node, rule));
            }
        }

        return true;
    }

    public override string ToString() => $"all ready processes ask for new keys, and expect {Expected}";

    private async Task AskAsync(Run run, Node node, string rule)
    {
        var keys = Enumerable.Range(0, KeysEach).Select(number => $"{node.Name}-at-{At}-{number}");
        var decisions = await Task.WhenAll(keys.Select(key => node.Throttle.AcquireAsync(new([("user", key)]) { Rule = rule }).AsTask()));
        var took = run.Cluster.Timeline.Now - At;
        if (Expected == Expected.QuickAnswers && took > QuickTicks)
        {
            run.Violations.Add($"{node.Name} asks '{rule}' at {Run.Seconds(At)}, and waits for {Run.Seconds(took)}");
        }
        else if (Expected != Expected.QuickAnswers && Array.Find(decisions, decision => decision.Error is not null) is { } failed)
        {
            run.Violations.Add($"{node.Name} asks '{rule}' at {Run.Seconds(At)}, and on-error answers: {failed.Error!.Reason}");
        }
    }
}
