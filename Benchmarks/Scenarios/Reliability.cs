using System.Globalization;
using System.Text.Json;
using Throttle.Benchmarks.Measuring;
using Throttle.Testing;
using Throttle.Tests.Harness;
using Throttle.Tests.Harness.Faults;
using Throttle.Tests.Harness.Outages;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Causes faults in a cluster of real processes under load, and compares what it granted with its rules. Each fault has a process, a network and a
/// cluster of its own.
/// </summary>
internal static class Reliability
{
    private const string Persisted = "persisted-";

    private static readonly TimeSpan LastingTime = TimeSpan.FromSeconds(40);

    public static async Task RunAsync(Session session)
    {
        await CheckMachineAsync();
        var table = session.AddTable(
            "Event", "Durability", "Asked", "Granted", "Allowed", "Stated beyond", "Beyond", "Refused wrongly", "`on-error`", "No answer", "Back after", "p99",
            "May lose", "Lost writes");
        foreach (var fault in Fault.All)
        {
            session.Progress(fault.Event);
            try
            {
                table.Rows.AddRange((await MeasureAsync<FaultFigures[]>(fault.Name, session.Effort.FaultTime)).Select(Cells));
            }
            catch (InvalidOperationException e)
            {
                // The other faults take many minutes, so their figures must not be lost.
                Console.Error.WriteLine(e.Message);
                table.Notes.Add($"Not measured, because the cluster did not start: {fault.Event}.");
            }
        }

        session.Progress("all processors are busy");
        var busy = await MeasureAsync<FullLoadFigures>(HarnessCommand.FullLoadName, session.Effort.BusyTime);
        session.AddTable("All processors are busy for", "Requests/s", "Not answered by a bucket", "Silos declared dead").Rows.Add(
            [FormattableString.Invariant($"{busy.Seconds / 60:0.#} min"), Whole(busy.PerSecond), Whole(busy.Failed), Whole(busy.Lost)]);
    }

    /// <summary>Leaves partial faults in place.</summary>
    public static async Task RunLastingAsync(Session session)
    {
        await CheckMachineAsync();
        var recovery = session.AddTable("Event", "Store", "Recovered after", "Slowest answer afterwards", "Exit codes", "Lost items");
        var clients = session.AddTable("Event", "Store", "`on-error`", "New clients refused", "Greedy client's limit", "It got");
        foreach (var name in HarnessCommand.OutageNames)
        {
            session.Progress(name);
            var figures = await MeasureAsync<OutageFigures>(name, LastingTime);
            var store = name.EndsWith("postgres", StringComparison.Ordinal) ? "PostgreSQL" : "Redis";
            recovery.Rows.Add(
            [
                figures.Event, store, $"{Short(figures.RecoveredSeconds)} s", $"{Whole(figures.SlowestAfterMilliseconds)} ms",
                string.Join(", ", figures.Exits), Whole(figures.LostItems),
            ]);
            clients.Rows.AddRange(
                from rule in figures.Rules
                where rule.Rule.StartsWith(Persisted, StringComparison.Ordinal)
                select (string[])
                [
                    figures.Event, store, $"`{rule.Rule[Persisted.Length..]}`", $"{Whole(rule.InnocentRefused)} of {Whole(rule.Innocent)}",
                    Whole(rule.GreedyLimit), Whole(rule.GreedyPassed),
                ]);
        }
    }

    private static async Task CheckMachineAsync()
    {
        if ((await PrivateNetwork.FindObstacleAsync() ?? PostgresServer.Missing?.TrimEnd('.')) is { } obstacle)
        {
            throw new PlatformNotSupportedException($"Faults cannot be caused here: {obstacle}.");
        }
    }

    private static async Task<T> MeasureAsync<T>(string name, TimeSpan time) => JsonSerializer.Deserialize<T>(await HarnessCommand.CauseFaultAsync(name, time))!;

    private static string[] Cells(FaultFigures figures) =>
    [
        figures.Event, figures.Durability, Whole(figures.Offered), Whole(figures.Admitted), Whole(figures.Allowed),
        Short(figures.StatedBeyond), Short(figures.Beyond), Whole(figures.WronglyRefused), Whole(figures.OnError), Whole(figures.NoAnswer),
        $"{Short(figures.BackAfterSeconds)} s", $"{Whole(figures.P99Milliseconds)} ms",
        .. figures.Durability == "memory" ? (string[])["", ""] : [figures.MayLose, Whole(figures.Lost)],
    ];

    private static string Whole(double figure) => figure.ToString("N0", CultureInfo.InvariantCulture);

    private static string Short(double figure) => figure.ToString("0.#", CultureInfo.InvariantCulture);
}
