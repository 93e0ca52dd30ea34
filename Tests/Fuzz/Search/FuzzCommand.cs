using System.CommandLine;
using System.Globalization;
using Throttle.Core.Time;

namespace Throttle.Tests.Fuzz.Search;

/// <summary>The command that gives the product's parsers inputs that nobody has thought of.</summary>
internal static class FuzzCommand
{
    /// <summary>The hidden command of the process that runs the parser.</summary>
    public const string Work = "work";

    /// <summary>Runs the command.</summary>
    /// <returns>0 if every promise was kept.</returns>
    public static int Run(string[] args)
    {
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        Coverage.Start();
        return CreateRoot().Parse(args).Invoke();
    }

    private static RootCommand CreateRoot()
    {
        var targets = new Argument<string[]>("targets") { Description = "The parsers to test; all if none is named. 'list' shows them.", HelpName = "TARGET", Arity = ArgumentArity.ZeroOrMore };
        targets.AcceptOnlyFromAmong([.. FuzzTarget.All.Select(target => target.Name)]);
        var time = new Option<TimeSpan>("--time")
        {
            Description = "The time for each target, such as 10m or 8h.",
            HelpName = "TIME",
            CustomParser = ReadTime,
            DefaultValueFactory = _ => TimeSpan.FromMinutes(1),
        };
        var runs = new Option<long>("--runs") { Description = "Stop a target after so many inputs.", HelpName = "N", DefaultValueFactory = _ => long.MaxValue };
        var seed = new Option<int>("--seed") { Description = "The seed of the random changes. Without it, each run is different.", HelpName = "N", DefaultValueFactory = _ => Environment.TickCount & int.MaxValue };
        var folder = new Option<DirectoryInfo>("--folder")
        {
            Description = "The folder for found inputs. The next run begins with them.",
            HelpName = "DIR",
            DefaultValueFactory = _ => new(Path.Combine("artifacts", "fuzz")),
        };
        var root = new RootCommand("Test Throttle's parsers with changed inputs, guided by the code that they reach.") { targets, time, runs, seed, folder };
        root.SetAction((parsed, cancellationToken) => RunAsync(
            parsed.GetValue(targets)!, parsed.GetValue(time), parsed.GetValue(runs), parsed.GetValue(seed), parsed.GetValue(folder)!.FullName, cancellationToken));
        root.Add(CreateList());
        root.Add(CreateReplay());
        root.Add(CreateWork());
        return root;
    }

    private static TimeSpan ReadTime(System.CommandLine.Parsing.ArgumentResult result)
    {
        if (Durations.TryParse(result.Tokens[0].Value, out var ticks, out var error, minTicks: 1))
        {
            return TimeSpan.FromTicks(ticks);
        }

        result.AddError($"--time: {error}");
        return default;
    }

    private static async Task<int> RunAsync(string[] names, TimeSpan time, long runs, int seed, string folder, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(folder);
        using var alone = TryLock(Path.Combine(folder, "lock"));
        if (alone is null)
        {
            Console.Error.WriteLine($"Another run uses '{folder}'; choose another --folder.");
            return 1;
        }

        var program = InstrumentedProgram.Create(Path.Combine(folder, "program"));
        var faults = 0L;
        foreach (var target in FuzzTarget.All.Where(target => names.Length == 0 ? !target.IsFaulty : names.Contains(target.Name, StringComparer.Ordinal)))
        {
            faults += await new FuzzRun(program, folder, target).RunAsync(time, runs, seed, cancellationToken);
        }

        return faults == 0 ? 0 : 1;
    }

    private static FileStream? TryLock(string path)
    {
        try
        {
            return new(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static Command CreateList()
    {
        var list = new Command("list", "List the targets.");
        list.SetAction(_ =>
        {
            foreach (var target in FuzzTarget.All)
            {
                Console.WriteLine($"{target.Name,-14} {target.Summary}");
            }
        });
        return list;
    }

    private static Command CreateReplay()
    {
        var target = CreateTarget();
        var file = new Argument<FileInfo>("file") { Description = "The file with the input." };
        file.AcceptExistingOnly();
        var replay = new Command("replay", "Run one input again, and show which promise it breaks.") { target, file };
        replay.SetAction(parsed =>
        {
            try
            {
                var isAccepted = FuzzTarget.Named(parsed.GetValue(target)!).Check(File.ReadAllBytes(parsed.GetValue(file)!.FullName));
                Console.WriteLine($"Every promise is kept. The input was {(isAccepted ? "accepted" : "refused")}.");
                return 0;
            }
            catch (Exception e)
            {
                Console.WriteLine(e);
                return 1;
            }
        });
        return replay;
    }

    private static Command CreateWork()
    {
        var target = CreateTarget();
        var (milliseconds, runs) = (new Argument<long>("milliseconds"), new Argument<long>("runs"));
        var (seed, folder) = (new Argument<int>("seed"), new Argument<string>("folder"));
        var work = new Command(Work, "Run one target in this process.") { target, milliseconds, runs, seed, folder };
        work.Hidden = true;
        work.SetAction(parsed =>
        {
            _ = Task.Run(() =>
            {
                Console.OpenStandardInput().ReadByte();
                Environment.Exit(1);
            });
            var chosen = FuzzTarget.Named(parsed.GetValue(target)!);
            var inputs = new InputFolder(parsed.GetValue(folder)!, chosen.Name);
            using var state = new WorkerState(inputs.StatePath);
            new Worker(chosen, inputs, state, parsed.GetValue(seed)).Run(TimeSpan.FromMilliseconds(parsed.GetValue(milliseconds)), parsed.GetValue(runs));
        });
        return work;
    }

    private static Argument<string> CreateTarget()
    {
        var target = new Argument<string>("target") { Description = "The name of the target." };
        target.AcceptOnlyFromAmong([.. FuzzTarget.All.Select(each => each.Name)]);
        return target;
    }
}
