using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Tests.Simulation.Runtime;

namespace Throttle.Tests.Simulation.Stories;

/// <summary>The requests, edits and faults of one run. The seed decides all of them in advance.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Rules">The first rules of the cluster.</param>
/// <param name="Regions">The names of the regions beside the cluster.</param>
/// <param name="CallLimits">The limits that come with requests.</param>
/// <param name="BatchPermits">The permits that a persisted bucket writes ahead.</param>
/// <param name="MostClockOffset">How far the clocks of the machines are off at most, in ticks.</param>
/// <param name="Steps">The requests, edits and faults, in the order of their time.</param>
internal sealed record Story(ulong Seed, RuleSet Rules, string[] Regions, LimiterSpec[] CallLimits, long BatchPermits, long MostClockOffset, Step[] Steps)
{
    private const long Second = TimeSpan.TicksPerSecond;

    /// <summary>The faults end at this instant. Everything must then recover.</summary>
    public const long FaultsEnd = 60 * Second;

    /// <summary>The end of the run.</summary>
    public const long End = 150 * Second;

    /// <summary>The names of the silos.</summary>
    public static readonly string[] Silos = ["silo-1", "silo-2", "silo-3"];

    /// <summary>The programs beside the cluster.</summary>
    public static readonly string[] Programs = ["client-1", "client-2"];

    /// <summary>The number of each step in the whole story.</summary>
    public int[] Numbers { get; private init; } = [.. Enumerable.Range(0, Steps.Length)];

    /// <summary>Whether buckets answer by messages only: nobody asks them directly, and nobody takes permits ahead.</summary>
    public bool IsByMessage { get; init; }

    public SiloMode Mode { get; init; }

    /// <inheritdoc cref="Cluster.HasPlainCache"/>
    public bool HasPlainCache { get; init; }

    /// <summary>The silos that start first. Steps may start the others.</summary>
    public string[] FirstSilos { get; init; } = Silos;

    /// <summary>The memory for queued work in each silo; null for plenty.</summary>
    public long? MaxQueuedBytes { get; init; }

    /// <summary>Returns the story with other steps.</summary>
    public Story WithSteps(Step[] steps) => this with { Steps = steps, Numbers = [.. Enumerable.Range(0, steps.Length)] };

    /// <summary>Returns the story with only some of its steps.</summary>
    /// <param name="steps">The places of the steps in this story.</param>
    public Story Only(int[] steps) => this with { Steps = Array.ConvertAll(steps, i => Steps[i]), Numbers = Array.ConvertAll(steps, i => Numbers[i]) };
}
