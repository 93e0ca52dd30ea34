using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>Writes a fault that leaves every process running, and the requests that the cluster must answer in spite of it.</summary>
internal static class PartialFaults
{
    /// <summary>Twice the detection time.</summary>
    public const long RecoveryTicks = 30 * Second;

    /// <summary>One call times out, and one probe.</summary>
    public const long UntilKnown = 5 * Second;

    private const long Second = TimeSpan.TicksPerSecond;

    /// <param name="fate">Chooses the fault.</param>
    /// <param name="isAlone">Whether the story has no other fault, so that the recovery can be checked.</param>
    public static IEnumerable<Step> Write(Fate fate, bool isAlone)
    {
        var at = fate.Between("partial fault at", 5 * Second, 20 * Second);
        var place = (int)fate.Between("faulty silo", 0, Story.Silos.Length - 1);
        var silo = Story.Silos[place];
        var other = Story.Silos[(place + 1) % Story.Silos.Length];
        var steps = fate.Between("partial fault", 0, 2) switch
        {
            0 => [new LoseStore(at, silo), .. ExpectRecovery(at)],
            1 => [new BreakLink(at, silo, other), new ExpectAnswers(at + UntilKnown, Expected.QuickAnswers), .. ExpectRecovery(at)],
            _ => StopDuringAnOutage(at, fate.Happens("two silos stop", 500) ? [silo, other] : [silo]),
        };
        return steps.Where(step => isAlone || step is not ExpectAnswers);
    }

    private static Step[] ExpectRecovery(long at) =>
    [
        new ExpectAnswers(at + RecoveryTicks, Expected.AllBuckets),
        new ExpectAnswers(at + (2 * RecoveryTicks), Expected.AllBuckets),
    ];

    private static Step[] StopDuringAnOutage(long at, string[] silos) =>
    [
        new StoreOutage(at, For: 40 * Second),
        .. silos.Select((silo, i) => new StopSilo(at + Second + (i * 6 * Second), silo, For: 45 * Second)),
        new ExpectAnswers(at + (35 * Second), Expected.MemoryBuckets),
    ];
}
