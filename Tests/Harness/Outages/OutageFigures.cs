namespace Throttle.Tests.Harness.Outages;

/// <summary>The effect of an <see cref="Outage"/>.</summary>
/// <param name="Event">The fault.</param>
/// <param name="RecoveredSeconds">The time until the last request that failed although a silo could have answered it.</param>
/// <param name="SlowWhileKnown">The requests that took over a second, from 5 s after the fault until the recovery.</param>
/// <param name="SlowestAfterMilliseconds">The slowest answer after the recovery.</param>
/// <param name="Exits">The exit code of each silo that has ended.</param>
/// <param name="ReadySilos">The silos that were ready at the end, after each ended one was started again.</param>
/// <param name="LostItems">The accepted items of work that never arrived.</param>
/// <param name="Rules">The figures of each rule.</param>
internal sealed record OutageFigures(
    string Event,
    double RecoveredSeconds,
    int SlowWhileKnown,
    double SlowestAfterMilliseconds,
    int[] Exits,
    int ReadySilos,
    int LostItems,
    RuleFigures[] Rules);
