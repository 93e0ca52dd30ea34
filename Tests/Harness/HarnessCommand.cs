using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Throttle.Tests.Harness.Faults;
using Throttle.Tests.Harness.Kills;
using Throttle.Tests.Harness.Memory;
using Throttle.Tests.Harness.Outages;
using Throttle.Tests.Harness.Programs;
using Throttle.Tests.Harness.Replicas;
using Throttle.Tests.Harness.Restarts;

namespace Throttle.Tests.Harness;

/// <summary>Runs one experiment that needs a process of its own, and prints its figures as JSON. The tests check them, and the benchmarks publish them.</summary>
internal static class HarnessCommand
{
    /// <summary>The name of the run in which nothing fails, but all processors are busy.</summary>
    public const string FullLoadName = "full-load";

    private const string OnPostgres = "-on-postgres";
    private const string FaultHere = "fault-here";
    private const string KeyCost = "key-cost";

    private static readonly string Program = typeof(HarnessCommand).Assembly.Location;

    /// <summary>The names of the faults whose figures are <see cref="OutageFigures"/>.</summary>
    public static IEnumerable<string> OutageNames => Outage.All.SelectMany(outage => (string[])[outage.Name, outage.Name + OnPostgres]);

    /// <summary>Causes a fault in a network of its own, and returns the figures as JSON.</summary>
    /// <param name="name">The name of the fault, or <see cref="FullLoadName"/>.</param>
    /// <param name="time">The time that the fault lasts.</param>
    public static Task<string> CauseFaultAsync(string name, TimeSpan time) => InstalledPrograms.RunAsync(
        PrivateNetwork.Command[0],
        [.. PrivateNetwork.Command[1..], "dotnet", Program, FaultHere, name, ServerProcess.Text((int)time.TotalSeconds)]);

    /// <summary>Runs <see cref="KeyCosts.CountAsync"/> in a new process.</summary>
    public static async Task<double> CountKeyCostAsync(string cost, int keys)
    {
        var output = await InstalledPrograms.RunAsync("dotnet", Program, KeyCost, cost, ServerProcess.Text(keys));
        return JsonSerializer.Deserialize<double>(output);
    }

    private static Task<int> Main(string[] args)
    {
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
        var faultHere = CreateFault(FaultHere, "As 'fault', in the network of this process.", CauseFaultHereAsync);
        faultHere.Hidden = true;
        var root = new RootCommand("Run one experiment on real processes, and print its figures as JSON.")
        {
            CreateFault("fault", "Cause one fault in a cluster of this machine.", CauseFaultAsync),
            faultHere,
            CreateKill(),
            CreateRestart(),
            CreateKeyCost(),
            CreateReplica(),
        };
        return root.Parse(args).InvokeAsync();
    }

    private static Command CreateFault(string verb, string description, Func<string, TimeSpan, Task<string>> cause)
    {
        var name = new Argument<string>("name");
        name.AcceptOnlyFromAmong([.. Fault.All.Select(fault => fault.Name), .. OutageNames, FullLoadName]);
        var seconds = new Argument<int>("seconds");
        var command = new Command(verb, description) { name, seconds };
        command.SetAction(async (parsed, _) =>
        {
            var figures = await cause(parsed.GetRequiredValue(name), TimeSpan.FromSeconds(parsed.GetValue(seconds)));
            Console.WriteLine(figures.TrimEnd());
        });
        return command;
    }

    private static Command CreateKill()
    {
        var kills = new Argument<int>("kills");
        var command = new Command("kill", "Kill one server under load so many times.") { kills };
        command.SetAction(async (parsed, _) =>
        {
            var count = parsed.GetValue(kills);
            var figures = await KilledServer.RunAsync(count, seed: count);
            Console.WriteLine(JsonSerializer.Serialize(figures));
        });
        return command;
    }

    private static Command CreateRestart()
    {
        var store = new Argument<string>("store").AcceptOnlyFromAmong(TrialStore.Kinds);
        var events = new Argument<string[]>("events") { DefaultValueFactory = _ => RestartTrial.Events }.AcceptOnlyFromAmong(RestartTrial.Events);
        var command = new Command("restart", "Stop and kill servers while innocent and greedy clients ask.") { store, events };
        command.SetAction(async (parsed, _) =>
        {
            var figures = await RestartTrial.RunAsync(parsed.GetRequiredValue(store), parsed.GetRequiredValue(events), Console.Error);
            Console.WriteLine(JsonSerializer.Serialize(figures));
        });
        return command;
    }

    private static Command CreateKeyCost()
    {
        var cost = new Argument<string>("cost");
        cost.AcceptOnlyFromAmong(KeyCosts.All);
        var keys = new Argument<int>("keys");
        var command = new Command(KeyCost, "Count the bytes that a rare key costs.") { cost, keys };
        command.SetAction(async (parsed, _) =>
        {
            var bytes = await KeyCosts.CountAsync(parsed.GetRequiredValue(cost), parsed.GetValue(keys));
            Console.WriteLine(JsonSerializer.Serialize(bytes));
        });
        return command;
    }

    /// <summary><see cref="PrivateNetwork.Command"/> must have started this process.</summary>
    private static Command CreateReplica()
    {
        var name = new Argument<string>("application");
        var release = new Argument<int>("release");
        var redis = new Argument<string>("redis");
        var port = new Argument<int>("port");
        var command = new Command("replica", "Run one replica of a web application.") { name, release, redis, port };

        // With an asynchronous action, the parser would handle SIGTERM, and end the process before the host has stopped.
        command.SetAction(parsed => ReplicaApplication
            .RunAsync(parsed.GetRequiredValue(name), parsed.GetValue(release), parsed.GetRequiredValue(redis), parsed.GetValue(port))
            .GetAwaiter().GetResult());
        return command;
    }

    private static async Task<string> CauseFaultHereAsync(string name, TimeSpan time)
    {
        if (name == FullLoadName)
        {
            return JsonSerializer.Serialize(await FullLoad.RunAsync(time));
        }

        if (Outage.All.FirstOrDefault(outage => name == outage.Name || name == outage.Name + OnPostgres) is { } lasting)
        {
            return JsonSerializer.Serialize(await OutageTrial.RunAsync(lasting, isPostgres: name != lasting.Name, time));
        }

        var fault = Fault.All.Single(fault => fault.Name == name);
        return JsonSerializer.Serialize(await fault.RunAsync(time));
    }
}
