using System.Diagnostics;
using Throttle.Core.Rules;
using Throttle.Testing.Book;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;
using Throttle.Tests.Simulation.Stories.Outages;

namespace Throttle.Tests.Simulation;

/// <summary>Runs the stories of many seeds, and reports each broken promise.</summary>
internal sealed class SeedRunner(TextWriter output)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);
    private readonly SortedDictionary<string, long> _happened = new(StringComparer.Ordinal);

    /// <summary>The numbers of the steps to use; empty for all.</summary>
    public int[]? Only { get; init; }

    /// <inheritdoc cref="Story.IsByMessage"/>
    public bool IsByMessage { get; init; }

    public SiloMode Mode { get; init; }

    /// <summary>Whether the seeds are sequences of the account book instead of stories.</summary>
    public bool IsBook { get; init; }

    /// <summary>Whether the stories are those of <see cref="OutageWriter"/>.</summary>
    public bool HasOutages { get; init; }

    /// <summary>The scene that replaces the steps of each story; null for none.</summary>
    public Scene? Scene { get; init; }

    /// <summary>The file that receives every event; null for none.</summary>
    public FileInfo? Trace { get; init; }

    /// <summary>Whether to look for a shorter story when a promise is broken.</summary>
    public bool IsShrinking { get; init; }

    /// <summary>Whether to show the progress every few seconds.</summary>
    public bool HasProgress { get; init; }

    /// <summary>Stop after so many seeds that broke a promise.</summary>
    public int Enough { get; init; } = int.MaxValue;

    /// <summary>Runs seeds until all have run, or until so many events have run.</summary>
    /// <returns>0 if every promise was kept.</returns>
    public int Run(Seeds seeds, double steps)
    {
#if !DEBUG
        output.WriteLine("This build has no assertions. Use 'dotnet run -c Checked' to check them, too.");
#endif
        Timeline.UseOneThread();
        var (watch, shownAt, total, broken) = (Stopwatch.StartNew(), TimeSpan.Zero, new Totals(), 0);
        foreach (var seed in seeds)
        {
            var outcome = IsBook ? RunBook(seed) : RunSeed(seed);
            total = total.With(outcome);
            foreach (var (kind, count) in outcome.Happened)
            {
                _happened[kind] = _happened.GetValueOrDefault(kind) + count;
            }

            broken += outcome.Violations.Length > 0 ? 1 : 0;
            if (HasProgress && watch.Elapsed - shownAt > ProgressInterval)
            {
                shownAt = watch.Elapsed;
                output.WriteLine($"… seed {seed}: {total}");
            }

            if (total.Steps >= steps || broken >= Enough)
            {
                break;
            }
        }

        output.WriteLine($"Happened: {string.Join(", ", _happened.Select(pair => $"{pair.Key} {pair.Value}"))}.");
        output.WriteLine($"{total} in {watch.Elapsed.TotalSeconds:0} s");
        return broken == 0 ? 0 : 1;
    }

    private Outcome RunSeed(ulong seed)
    {
        var story = StoryWriter.Write(seed, Mode) with { IsByMessage = IsByMessage };
        story = HasOutages ? OutageWriter.Rewrite(story) : story;
        story = Scene is { } scene ? SceneWriter.Rewrite(story, scene) : story;
        story = Only is { Length: > 0 } only ? story.Only(only) : story;
        using var trace = Trace?.CreateText();
        var outcome = Stories.Run.Of(story, trace is null ? null : trace.WriteLine);
        Report(seed, outcome);
        if (outcome.Violations.Length > 0 && IsShrinking)
        {
            Shrink(story, outcome);
        }

        return outcome;
    }

    private Outcome RunBook(ulong seed)
    {
        var whole = BookSequence.Of(seed);
        var numbers = Only is { Length: > 0 } only ? only : [.. Enumerable.Range(0, whole.Length)];
        var sequence = whole.Only(numbers);
        using var trace = Trace?.CreateText();
        var outcome = SimulatedBookHost.Run(seed, sequence, IsByMessage, Mode, trace is null ? null : trace.WriteLine);
        Report(seed, outcome);
        if (outcome.Violations.Length > 0 && IsShrinking)
        {
            Outcome OutcomeOf(int[] steps) => SimulatedBookHost.Run(seed, sequence.Only(steps), IsByMessage, Mode);
            var kept = new Shrinker(steps => OutcomeOf(steps).IsBrokenLike(outcome)).Shrink(sequence.Length);
            output.WriteLine("  The shortest sequence that disagrees with the book:");
            Array.ForEach([.. sequence.Only(kept).Lines, .. OutcomeOf(kept).Violations], line => output.WriteLine($"    {line}"));
            ShowCommand(seed, kept.Select(place => numbers[place]));
        }

        return outcome;
    }

    private void Report(ulong seed, Outcome outcome)
    {
        output.WriteLine($"seed {seed}: {(outcome.Violations.Length == 0 ? "kept" : "BROKEN")}, {outcome.Steps} steps, {outcome.Faults} faults, {outcome.Hash:x16}");
        Array.ForEach(outcome.Violations, violation => output.WriteLine($"  {violation}"));
    }

    private void Shrink(Story story, Outcome outcome)
    {
        var kept = new Shrinker(steps => Stories.Run.Of(story.Only(steps)).IsBrokenLike(outcome)).Shrink(story.Steps.Length);
        var shortest = story.Only(kept);
        output.WriteLine($"  The shortest story that breaks a promise has {kept.Length} steps. The rules are:");
        Array.ForEach([.. story.Rules.Rules], rule => output.WriteLine($"    {rule.Id}: {rule.Limit}, {(rule.IsPersisted() ? "persisted" : "in memory")}"));
        output.WriteLine("  This happens:");
        Array.ForEach(shortest.Steps, step => output.WriteLine($"    {Stories.Run.Seconds(step.At),-10} {step}"));
        output.WriteLine("  Then:");
        Array.ForEach(Stories.Run.Of(shortest).Violations, violation => output.WriteLine($"    {violation}"));
        ShowCommand(story.Seed, shortest.Numbers);
    }

    private void ShowCommand(ulong seed, IEnumerable<int> steps) => output.WriteLine(
        "  Run it again: dotnet run -c Checked --project Tests/Simulation -- "
        + $"{(IsBook ? "--book " : "")}{(HasOutages ? "--outages " : "")}--seeds {seed} {(IsByMessage ? "--by-message " : "")}"
        + (Scene is null ? "" : $"--scene {Scene} ")
        + $"{(Mode == SiloMode.Awake ? "" : $"--mode {Mode} ")}--only {string.Join(' ', steps)}");

    private readonly record struct Totals(long Seeds, long Steps, long Faults, long Violations)
    {
        public Totals With(Outcome outcome) =>
            new(Seeds + 1, Steps + outcome.Steps, Faults + outcome.Faults, Violations + outcome.Violations.Length);

        public override string ToString() => $"{Seeds} seeds, {Steps} steps, {Faults} faults, {Violations} violations";
    }
}
