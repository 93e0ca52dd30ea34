using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>
/// Asks a server for twice as many decisions as it can make, and compares what it still decides with its peak. Batches over HTTP make sure that the
/// server is the bottleneck, not the load generator. The servers have one processor for themselves, so that the load does not take their time.
/// </summary>
internal static class Overload
{
    // Enough to keep a server busy, and few enough that none of their requests waits for long.
    private const int PeakCallers = 8;

    private const int MostTries = 10;

    private static readonly string Last = ServerProcess.Text(Environment.ProcessorCount - 1);

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable(
            "Server", "Most decisions/s", "Asked/s", "Decided/s", "Of the most", "By `on-error`", "Refused with 503", "No answer in 2 s", "Memory before, after");
        using var servers = new Servers();
        await AddAsync(session, table, "one node", await servers.StartNodeAsync());
        await AddAsync(session, table, "one silo", await servers.StartClusterAsync(1, answerTimeout: "2s"));
        await AddAsync(session, table, "three silos", await servers.StartClusterAsync(3, answerTimeout: "2s"));
    }

    private static async Task AddAsync(Session session, ResultTable table, string name, RunningServer server)
    {
        session.Progress(name);
        await UseProcessorsAsync("0", server.Processes);
        await UseProcessorsAsync(Last, [Environment.ProcessId]);
        using var batches = new BatchLoad(server.HttpPort);
        await batches.WarmUpAsync();

        // The first rounds also compile the code that only an overload runs.
        await MeasureAsync(session, batches, session.Effort.WarmUpRounds / 2);
        var before = server.Megabytes;
        var rounds = await MeasureAsync(session, batches, session.Effort.Rounds);
        await UseProcessorsAsync($"0-{Last}", [Environment.ProcessId]);

        table.Rows.Add([
            name,
            Whole(round => round.Peak),
            Whole(round => round.Asked),
            Whole(round => round.Counts.PerSecond),
            Spread.Of(rounds.Select(round => round.Counts.PerSecond / round.Peak)).AsRatio(),
            Share(counts => counts.OnError),
            Share(counts => counts.Refused),
            Share(counts => counts.Unanswered),
            FormattableString.Invariant($"{before:N0}, {server.Megabytes:N0} MB"),
        ]);

        string Whole(Func<Round, double> rate) => FormattableString.Invariant($"{Spread.Of(rounds.Select(rate)).Median:N0}");

        string Share(Func<BatchLoad.Counts, long> count) =>
            FormattableString.Invariant($"{(double)rounds.Sum(round => count(round.Counts)) / rounds.Sum(round => round.Counts.Total):P0}");
    }

    /// <summary>Measures the peak and the overload in turn, so that a change of the machine's speed affects both.</summary>
    private static async Task<Round[]> MeasureAsync(Session session, BatchLoad batches, int count)
    {
        var time = session.Effort.RoundTime * 10;
        var rounds = new Round[count];
        for (var i = 0; i < count; i++)
        {
            var peak = (await batches.KeepAskingAsync(PeakCallers, time)).PerSecond;
            var counts = await batches.AskAsync(peak * 2, time * 2);
            rounds[i] = new(peak, counts.Total / (time * 2).TotalSeconds, counts);
        }

        return rounds;
    }

    private static async Task UseProcessorsAsync(string processors, IEnumerable<int> processes)
    {
        foreach (var process in processes)
        {
            for (var (tries, isDone) = (1, false); !isDone; tries++)
            {
                try
                {
                    await InstalledPrograms.RunAsync("taskset", "-a", "-c", "-p", processors, ServerProcess.Text(process));
                    isDone = true;
                }
                catch (InvalidOperationException) when (tries < MostTries)
                {
                    // A thread of the process has ended meanwhile.
                }
            }
        }
    }

    /// <param name="Peak">The decisions a second of a busy server.</param>
    /// <param name="Asked">The decisions a second that it was then asked for.</param>
    /// <param name="Counts">What became of these.</param>
    private sealed record Round(double Peak, double Asked, BatchLoad.Counts Counts);
}
