using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>A scene: long queues with a max-age, whose rule is edited and turned off while they have work.</summary>
internal static class Backlog
{
    private const long Second = TimeSpan.TicksPerSecond;

    /// <summary>Writes the steps. Each key gets less work than it can keep as dead letters.</summary>
    public static IEnumerable<Step> Write(Fate fate, Rule rule, Func<string> caller)
    {
        for (var line = 1; line <= 8; line++)
        {
            var at = fate.Between("backlog at", 2 * Second, Story.FaultsEnd + (10 * Second));
            var bytes = fate.Happens("large items", 600) ? 6000 : 10;
            for (var item = (int)fate.Between("backlog", 5, 40); item > 0; item--)
            {
                var late = fate.Happens("late item", 250) ? fate.Between("item after", 0, 10 * Second) : 0;
                yield return new Enqueue(at + late, caller(), $"line-{line}", item) { Rule = rule.Id, Bytes = (int)fate.Between("payload", 0, bytes) };
            }

            if (fate.Happens("backlog is edited", 500))
            {
                var mode = fate.Happens("turned off", 150) ? RuleMode.Off : rule.Mode;
                yield return new EditRules(at + fate.Between("edit after", 0, 3 * Second), caller(), rule with { Limit = RuleChoice.AgingLine(fate), Mode = mode });
            }
        }

        // A rule that is off keeps its work. This comes after all other edits, any of which can bring older rules back.
        yield return new EditRules(Story.FaultsEnd + (25 * Second), Story.Programs[0], rule) { IsRepeated = true };
    }
}
