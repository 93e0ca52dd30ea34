using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Writes a scene in which no silo stays, twice. The next one starts during the stop, or soon after it.</summary>
internal static class FullStop
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;
    private const int Keys = 6;

    public static IEnumerable<Step> Write(Fate fate, Rule[] rules, bool isKilled)
    {
        var first = fate.Between("all stop at", 10 * Second, 25 * Second);
        var second = first + fate.Between("all stop again after", 8 * Second, 15 * Second);
        return [.. Stops(fate, first, isKilled), .. Requests(first, rules), .. Stops(fate, second, isKilled), .. Requests(second, rules)];
    }

    private static IEnumerable<Step> Stops(Fate fate, long at, bool isKilled)
    {
        // The others stop earlier, so that they can return at any moment.
        var together = fate.Between("stop together", 1, Story.Silos.Length);
        for (var place = 0; place < Story.Silos.Length; place++)
        {
            var silo = Story.Silos[place];
            if (place >= together)
            {
                yield return new StopSilo(at - (3 * Second), silo, (3 * Second) + Soon(fate));
                continue;
            }

            var stopsAt = at + (place == 0 ? 0 : Soon(fate));
            yield return new StopSilo(stopsAt, silo, Second);
            if (isKilled)
            {
                yield return new KillDuringStop(stopsAt + Soon(fate), silo);
            }
        }
    }

    // A simulated snapshot takes a few milliseconds, and a silo hears of the others within 300.
    private static long Soon(Fate fate) => fate.Between("soon", 0, fate.Happens("very soon", 700) ? 15 * Millisecond : 400 * Millisecond);

    /// <summary>
    /// Keys use their whole bursts just before the stop, and ask for them again just after. Their queues have work meanwhile.
    /// </summary>
    private static IEnumerable<Step> Requests(long at, Rule[] rules)
    {
        long[] instants = [at - (100 * Millisecond), at + (600 * Millisecond), at + (2 * Second)];
        foreach (var key in Enumerable.Range(0, Keys).Select(number => $"all-{number}"))
        {
            foreach (var instant in instants)
            {
                var item = (int)(instant / Millisecond);
                yield return new Enqueue(instant, Story.Programs[0], key, item);
                yield return new Enqueue(instant, Story.Programs[0], key, item + 1);
                foreach (var rule in rules)
                {
                    yield return new Ask(instant, Story.Programs[0], rule.Id, key, Numbers.Of(rule.Limit).Burst, MaxWait: 0);
                }
            }
        }
    }
}
