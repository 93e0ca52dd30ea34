using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Checks;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>A mishap at one message of the next handover of a shard. Random faults hardly ever meet these milliseconds.</summary>
/// <param name="At">The instant from which messages count.</param>
/// <param name="Method">The method of the call.</param>
/// <param name="IsAnswer">Whether the message is the call's answer.</param>
/// <param name="Skipped">The number of such messages that pass before.</param>
/// <param name="Kind">The mishap.</param>
/// <param name="For">The delay of the message, or the duration of the silo's fault.</param>
internal sealed record BreakHandover(long At, string Method, bool IsAnswer, long Skipped, BreakHandover.Mishap Kind, long For) : Fault(At, For)
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond;
    private const long Second = TimeSpan.TicksPerSecond;
    private const int Keys = 3;

    // A name without its ending also matches the call for several shards.
    private static readonly string[] Methods = ["Exclude", "ListShards", "OpenShards", "Consent", "TakePage", "TakePage"];

    public enum Mishap
    {
        Lost,
        Late,
        ReceiverStops,
        SenderStops,
        ReceiverCrashes,
        SenderCrashes,
        ReceiverIsCutOff,
        SenderIsPaused,
    }

    /// <summary>Whether only a message is disturbed, which excuses no loss.</summary>
    public bool IsHarmless => Kind <= Mishap.Late;

    /// <summary>Writes a scene in which a silo stops and comes back. Keys use their whole bursts just before each handover, and ask again after it.</summary>
    public static IEnumerable<Step> Write(Fate fate, IEnumerable<Rule> rules, bool isHarmless)
    {
        var at = fate.Between("hands over at", 6 * Second, 20 * Second);
        yield return new StopSilo(at, Story.Silos[fate.Between("hands over", 0, Story.Silos.Length - 1)], 4 * Second);
        foreach (var handover in (long[])[at, at + (12 * Second)])
        {
            for (var i = fate.Between("mishaps", 1, 3); i > 0; i--)
            {
                var kind = (Mishap)fate.Between("mishap", 0, (long)(isHarmless || i > 1 ? Mishap.Late : Mishap.SenderIsPaused));
                var length = kind == Mishap.Late ? fate.Between("late by", Millisecond, 3 * Second) : fate.Between("mishap for", Second, 15 * Second);
                var method = Methods[fate.Between("phase", 0, Methods.Length - 1)];
                yield return new BreakHandover(handover - 1, method, fate.Happens("answer", 500), fate.Between("skipped", 0, 3), kind, length);
            }

            var asks =
                from delay in (long[])[-100 * Millisecond, Millisecond, 3 * Millisecond, 700 * Millisecond, 2 * Second, 4 * Second]
                from key in Enumerable.Range(0, Keys)
                from rule in rules
                select new Ask(handover + delay, Story.Programs[key % 2], rule.Id, $"moved-{key}", Numbers.Of(rule.Limit).Burst, MaxWait: 0);
            foreach (var ask in asks)
            {
                yield return ask;
            }
        }
    }

    public override bool Do(Run run)
    {
        var left = Skipped;
        run.Cluster.Network.Traps.Add((from, to, what) =>
            run.Cluster.Timeline.Now < At + (10 * Second) && what.Contains(Method, StringComparison.Ordinal)
                && what.StartsWith("answer", StringComparison.Ordinal) == IsAnswer && left-- == 0
                ? Spring(run, from.Name, to.Name)
                : 0);
        return true;
    }

    public override string ToString() => $"{Kind} ({Run.Seconds(For)}) at {(IsAnswer ? "the answer of " : "")}{Method}, after {Skipped} others";

    /// <returns>The delay of the message; null if it is lost.</returns>
    private long? Spring(Run run, string sender, string receiver)
    {
        var now = run.Cluster.Timeline.Now;
        run.Count($"{nameof(BreakHandover)}: {(IsAnswer ? "answer of " : "")}{Method}");
        run.Cluster.Troubles.Add((now, now + For));
        Fault? fault = Kind switch
        {
            Mishap.ReceiverStops or Mishap.SenderStops => new StopSilo(now, Kind == Mishap.SenderStops ? sender : receiver, For),
            Mishap.ReceiverCrashes or Mishap.SenderCrashes => new CrashSilo(now, Kind == Mishap.SenderCrashes ? sender : receiver, For),
            Mishap.ReceiverIsCutOff => new CutOffSilo(now, receiver, For),
            Mishap.SenderIsPaused => new PauseProcess(now, sender, For),
            _ => null,
        };
        if (fault is not null)
        {
            run.After(0, $"{fault}", () => run.Do(fault));
        }

        return Kind == Mishap.Lost ? null : Kind == Mishap.Late ? For : 0;
    }
}
