using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Writes a scene in which one silo joins just as another one stops, again and again. The third stays, or stops, too.</summary>
internal static class SurgingRollout
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;

    public static IEnumerable<Step> Write(Fate fate)
    {
        var silos = Story.Silos;
        for (var at = 10 * Second; at < Story.FaultsEnd - (10 * Second); at += 9 * Second)
        {
            var joiner = (int)fate.Between("joiner", 0, silos.Length - 1);
            yield return new StopSilo(at - (3 * Second), silos[joiner], (3 * Second) + Soon(fate));
            yield return new StopSilo(at + Soon(fate), silos[(joiner + 1) % silos.Length], Second);
            if (fate.Happens("third stops", 500))
            {
                yield return new StopSilo(at + Soon(fate), silos[(joiner + 2) % silos.Length], Second);
            }
        }
    }

    // A silo hears of the others within 300 ms.
    private static long Soon(Fate fate)
    {
        var latest = fate.Happens("very soon", 600) ? 15 * Millisecond : 400 * Millisecond;
        return fate.Between("soon", 0, latest);
    }
}
