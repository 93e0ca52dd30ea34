using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Throttle.Testing.Book.Laws;
using Throttle.Tests.Simulation.Mutants;
using Throttle.Tests.Simulation.Runtime;
using Throttle.Tests.Simulation.Stories;
using Throttle.Tests.Simulation.Waits;

namespace Throttle.Tests.Simulation;

/// <summary>The command that runs simulations. The process must have one processor, because the order of events must not depend on others.</summary>
public static class SimulationCommand
{
    /// <summary>The variable that gives a process one processor.</summary>
    internal const string OneProcessor = "DOTNET_PROCESSOR_COUNT";

    /// <summary>Runs the command.</summary>
    /// <param name="args">The arguments of the command line.</param>
    /// <returns>0 if every promise was kept.</returns>
    public static int Run(string[] args)
    {
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        return Environment.ProcessorCount > 1 ? RunWithOneProcessor(args) : Create().Parse(args).Invoke();
    }

    /// <summary>Returns how to start a program that runs simulations.</summary>
    internal static ProcessStartInfo Start(string program, IEnumerable<string> args) =>
        new("dotnet", [program, .. args]) { Environment = { [OneProcessor] = "1" } };

    private static int RunWithOneProcessor(string[] args)
    {
        using var process = Process.Start(Start(Environment.GetCommandLineArgs()[0], args))!;
        process.WaitForExit();
        return process.ExitCode;
    }

    private static RootCommand Create()
    {
        var seeds = CreateSeeds("By default, all from 1 on.");
        var steps = new Option<double>("--steps") { Description = "Stop after so many events, such as 1e9.", HelpName = "N", DefaultValueFactory = _ => 10_000_000 };
        var only = new Option<int[]>("--only") { Description = "Use only these steps of the story, as a report names them.", HelpName = "N", AllowMultipleArgumentsPerToken = true };
        var byMessage = new Option<bool>("--by-message") { Description = "Let buckets answer by messages only, without the faster ways." };
        var mode = new Option<SiloMode?>("--mode")
        {
            Description = "Let idle buckets stay awake, sleep as rows, or also answer from their rows.",
        };
        var book = new Option<bool>("--book") { Description = "Run sequences of the account book instead of stories." };
        var laws = new Option<Law[]>("--laws")
        {
            Description = "Check these laws of plans, or all of them, instead of stories.",
            Arity = ArgumentArity.ZeroOrMore,
            AllowMultipleArgumentsPerToken = true,
        };
        var inProcess = new Option<bool>("--in-process") { Description = "Check the laws without silos, which is much faster." };
        var outages = new Option<bool>("--outages") { Description = "Run stories of concurrent deliveries to a receiver with outages." };
        var scene = new Option<Scene?>("--scene") { Description = "Run a written scene instead of the steps of each story." };
        var trace = new Option<FileInfo?>("--trace") { Description = "Write every event to a file.", HelpName = "FILE" };
        var enough = new Option<int>("--enough") { Description = "Stop after so many seeds that break a promise.", HelpName = "N", DefaultValueFactory = _ => int.MaxValue };
        var silent = new Option<bool>("--no-progress") { Description = "Do not show the progress." };
        var quiet = new Option<bool>("--no-shrink") { Description = "Do not look for a shorter story when a promise is broken." };
        var root = new RootCommand("Run Throttle's cluster on simulated machines, which fail, and check every promise.")
        {
            seeds, steps, only, byMessage, mode, book, laws, inProcess, outages, scene, trace, quiet, silent, enough,
        };
        root.SetAction(parsed => parsed.GetResult(laws) is null ? RunSeeds(parsed) : RunLaws(parsed));
        root.Add(CreateWaits());
        root.Add(CreateMutants());
        root.Add(CreateShards());
        return root;

        int RunLaws(ParseResult parsed) => new LawRunner(Console.Out)
        {
            Laws = parsed.GetValue(laws) is { Length: > 0 } some ? some : Enum.GetValues<Law>(),
            IsInProcess = parsed.GetValue(inProcess),
            Trace = parsed.GetValue(trace),
            Mode = parsed.GetValue(mode),
            IsShrinking = !parsed.GetValue(quiet),
            Enough = parsed.GetValue(enough),
        }.Run(parsed.GetValue(seeds) ?? Seeds.Parse("1-200"));

        int RunSeeds(ParseResult parsed) => new SeedRunner(Console.Out)
        {
            Only = parsed.GetValue(only),
            IsByMessage = parsed.GetValue(byMessage),
            Mode = parsed.GetValue(mode) ?? SiloMode.Awake,
            IsBook = parsed.GetValue(book),
            HasOutages = parsed.GetValue(outages),
            Scene = parsed.GetValue(scene),
            Trace = parsed.GetValue(trace),
            IsShrinking = !parsed.GetValue(quiet),
            HasProgress = !parsed.GetValue(silent),
            Enough = parsed.GetValue(enough),
        }.Run(parsed.GetValue(seeds) ?? Seeds.Parse("1-"), parsed.GetValue(steps));
    }

    private static Command CreateWaits()
    {
        var seeds = CreateSeeds("By default, 1-200.");
        var trace = new Option<FileInfo?>("--trace") { Description = "Write every event to a file.", HelpName = "FILE" };
        var waits = new Command("waits", "Let callers wait under several rules, and check each rule when they go.") { seeds, trace };
        waits.SetAction(parsed => WaitRunner.Run(parsed.GetValue(seeds) ?? Seeds.Parse("1-200"), Console.Out, parsed.GetValue(trace)));
        return waits;
    }

    private static Command CreateMutants()
    {
        var seeds = CreateSeeds("By default, those of the tests.");
        var name = new Option<string?>("--name") { Description = "Run only the mutants whose names contain this text.", HelpName = "TEXT" };
        var mutants = new Command("mutants", "Put known faults into a copy of the sources, one at a time, and show which seeds find them.") { seeds, name };
        mutants.SetAction(parsed => new MutantRunner(Console.Out).Run(parsed.GetValue(seeds), parsed.GetValue(name)));
        return mutants;
    }

    private static Command CreateShards()
    {
        var silos = new Option<int[]>("--silos")
        {
            Description = "The sizes of the clusters.",
            HelpName = "N",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [3, 16, 64],
        };
        var batches = new Option<int>("--batches") { Description = "The thousands of keys to count.", HelpName = "N", DefaultValueFactory = _ => 10 };
        var shards = new Command("shards", "Count the calls for requests, a join and a stop, and the spread of keys.") { silos, batches };
        shards.SetAction(parsed =>
        {
            Console.WriteLine(ShardCensus.Header);
            Array.ForEach(parsed.GetValue(silos)!, size => Console.WriteLine(ShardCensus.Run(size, parsed.GetValue(batches))));
        });
        return shards;
    }

    private static Option<Seeds?> CreateSeeds(string byDefault) => new("--seeds")
    {
        Description = $"The seeds to run: 17, 1-40, or 1- for all that follow. Commas join several ranges. {byDefault}",
        HelpName = "RANGE",
        CustomParser = result => Parse<Seeds?>(result, text => Seeds.Parse(text)),
    };

    private static T? Parse<T>(System.CommandLine.Parsing.ArgumentResult result, Func<string, T> parse)
    {
        try
        {
            return parse(result.Tokens[0].Value);
        }
        catch (FormatException e)
        {
            result.AddError(e.Message);
            return default;
        }
    }
}
