using System.Diagnostics;
using Throttle.Testing.Book.Laws;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;

namespace Throttle.Tests.Simulation;

/// <summary>Checks the laws of plans for many seeds, and prints the shortest history that breaks each.</summary>
internal sealed class LawRunner(TextWriter output)
{
    public IReadOnlyList<Law> Laws { get; init; } = Enum.GetValues<Law>();

    /// <summary>Whether to leave out the simulated silos.</summary>
    public bool IsInProcess { get; init; }

    /// <summary>The mode of the silos; null to let the seeds take the modes in turn.</summary>
    public SiloMode? Mode { get; init; }

    /// <summary>The file that receives every event of the last run on silos; null for none.</summary>
    public FileInfo? Trace { get; init; }

    public bool IsShrinking { get; init; } = true;

    /// <inheritdoc cref="SeedRunner.Enough"/>
    public int Enough { get; init; } = int.MaxValue;

    /// <returns>0 if every law held.</returns>
    public int Run(Seeds seeds)
    {
        if (!IsInProcess)
        {
            Timeline.UseOneThread();
        }

        var watch = Stopwatch.StartNew();
        var results = new List<List<Law>>();
        var broken = 0;
        foreach (var seed in seeds)
        {
            results.Add(FindBrokenLaws(seed));
            broken += results[^1].Count > 0 ? 1 : 0;
            if (broken >= Enough)
            {
                break;
            }
        }

        var counts = Laws.Select(law => $"{law} {results.Count(laws => laws.Contains(law))}");
        output.WriteLine($"{results.Count} seeds, {broken} broken ({string.Join(", ", counts)}) in {watch.Elapsed.TotalSeconds:0} s");
        return broken == 0 ? 0 : 1;
    }

    private List<Law> FindBrokenLaws(ulong seed)
    {
        var broken = Check(seed, Laws.Except([Law.Engines]), "in process", LocalLawHost.Run);
        if (!IsInProcess)
        {
            var modes = Enum.GetValues<SiloMode>();
            var mode = Mode ?? modes[seed % (ulong)modes.Length];
            broken.AddRange(Check(seed, Laws.Except(broken), $"on silos ({mode})", history => RunOnSilos(seed, history, mode)));
        }

        return broken;
    }

    private Transcript RunOnSilos(ulong seed, History history, SiloMode mode)
    {
        using var trace = Trace?.CreateText();
        return SimulatedBookHost.Run(seed, history, mode, trace is null ? null : trace.WriteLine);
    }

    private List<Law> Check(ulong seed, IEnumerable<Law> laws, string engineName, Func<History, Transcript> engine)
    {
        var history = History.Of(seed);
        var check = new LawCheck(history, engine);
        var broken = new List<Law>();
        foreach (var law in laws)
        {
            if (check.Check(law) is not { } violation)
            {
                continue;
            }

            broken.Add(law);
            output.WriteLine($"seed {seed}: law {(int)law} ({law}) is BROKEN {engineName}. {violation.Text}");
            if (IsShrinking)
            {
                ShowShortest(history, law, engine);
            }
        }

        return broken;
    }

    private void ShowShortest(History history, Law law, Func<History, Transcript> engine)
    {
        Violation? ViolationOf(int[] steps) => new LawCheck(history.Only(steps), engine).Check(law);
        var kept = new Shrinker(steps => ViolationOf(steps) is not null).Shrink(history.Length);
        var shortest = ViolationOf(kept) ?? new("The violation did not occur again.", []);
        foreach (var line in shortest.Steps.Append(shortest.Text))
        {
            output.WriteLine($"    {line}");
        }
    }
}
