using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Writes a scene in which two silos stop within moments, as under an autoscaler. Random stops hardly ever come that close.</summary>
internal static class OverlappingStops
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;
    private const int Keys = 8;

    /// <summary>Keys use their whole bursts just before the stops, and ask for them again just after. Their queues have work meanwhile.</summary>
    public static IEnumerable<Step> Write(Fate fate, IEnumerable<Rule> rules)
    {
        var place = (int)fate.Between("first to stop", 0, Story.Silos.Length - 1);
        var at = fate.Between("stops at", 6 * Second, Story.FaultsEnd - (25 * Second));

        // A simulated handover takes about two milliseconds.
        var between = fate.Between("between stops", 0, fate.Happens("close", 750) ? 2 * Millisecond : 300 * Millisecond);
        var stays = Story.Silos[(place + 2) % Story.Silos.Length];
        yield return new StopSilo(at, Story.Silos[place], 5 * Second);
        yield return new StopSilo(at + between, Story.Silos[(place + 1) % Story.Silos.Length], 8 * Second);
        foreach (var key in Enumerable.Range(0, Keys).Select(number => $"stop-{number}"))
        {
            yield return new Enqueue(at - (100 * Millisecond), stays, key, 1);
            yield return new Enqueue(at - (100 * Millisecond), stays, key, 2);
            foreach (var rule in rules)
            {
                yield return new Ask(at - (100 * Millisecond), stays, rule.Id, key, Numbers.Of(rule.Limit).Burst, MaxWait: 0);
                yield return new Ask(at + (700 * Millisecond), stays, rule.Id, key, Numbers.Of(rule.Limit).Burst, MaxWait: 0);
            }
        }
    }
}
