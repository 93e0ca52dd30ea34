namespace Throttle.Benchmarks.Measuring;

/// <summary>The number and the length of the rounds.</summary>
/// <param name="Rounds">Rounds that count, 1 or more.</param>
/// <param name="WarmUpRounds">Rounds before them that do not count, which warm up compilers and caches.</param>
/// <param name="RoundTime">The time that each contender runs in a round. Programs that count requests run for about this long.</param>
internal sealed record Effort(int Rounds, int WarmUpRounds, TimeSpan RoundTime)
{
    /// <summary>
    /// Whether rates refer to the processor time of the contender, not to the elapsed time. Such a rate hardly changes while other programs
    /// use the machine.
    /// </summary>
    public bool IsByProcessorTime { get; init; }

    /// <summary>The unit of rates.</summary>
    public string Unit => IsByProcessorTime ? "Decisions in a second of processor time" : "Decisions/s";

    /// <summary>The time that a fault lasts.</summary>
    public TimeSpan FaultTime { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The time for which a cluster is kept busy.</summary>
    public TimeSpan BusyTime { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The number of keys in a filled store.</summary>
    public long StoredKeys { get; init; } = 1_000_000;

    /// <summary>Enough rounds for published figures.</summary>
    public static Effort Full { get; } = new(9, 8, TimeSpan.FromMilliseconds(400));

    /// <summary>Few and short rounds, for a first impression.</summary>
    public static Effort Quick { get; } = new(3, 3, TimeSpan.FromMilliseconds(150))
    {
        FaultTime = TimeSpan.FromSeconds(13),
        BusyTime = TimeSpan.FromMinutes(1),
        StoredKeys = 20_000,
    };

    /// <summary>Returns a time of a full run, shortened as much as the rounds are.</summary>
    public TimeSpan Scale(double seconds) => TimeSpan.FromSeconds(seconds * (RoundTime / Full.RoundTime));
}
