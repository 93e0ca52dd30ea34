using System.Globalization;
using Throttle.Benchmarks.Measuring;
using Throttle.Tests.Harness.Kills;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Kills servers that run alone, and compares what they granted, kept and delivered with what they had acknowledged.</summary>
internal static class Kills
{
    private const int MostKillsOfOne = 25;

    public static async Task RunAsync(Session session)
    {
        var figures = new KillFigures();
        var kills = Enumerable.Repeat(MostKillsOfOne, session.Effort.Rounds / MostKillsOfOne).Append(session.Effort.Rounds % MostKillsOfOne).Where(count => count > 0);
        var servers = new ParallelOptions { MaxDegreeOfParallelism = 2 * Environment.ProcessorCount };
        await Parallel.ForEachAsync(kills.Index(), servers, async (server, _) =>
        {
            var more = await KilledServer.RunAsync(server.Item, seed: server.Index);
            lock (figures)
            {
                figures.Add(more);
                session.Progress($"{figures.Kills.Values.Sum()} kills, {figures.Broken} broken promises");
            }
        });
        Show(session, figures);
    }

    private static void Show(Session session, KillFigures figures)
    {
        var table = session.AddTable("What", "Number");
        void Row(string what, double number) => table.Rows.Add([what, number.ToString("N0", CultureInfo.InvariantCulture)]);
        Row("kills", figures.Kills.Values.Sum());
        Row("– of these, just after the database was created", figures.Kills.GetValueOrDefault(KillMoment.Creating));
        Row("– during a start", figures.Kills.GetValueOrDefault(KillMoment.Starting));
        Row("– while SQLite copied its log into the database", figures.Kills.GetValueOrDefault(KillMoment.Copying));
        Row("permits granted", figures.Granted);
        Row("**permits granted beyond the rules**", figures.Beyond);
        Row("permits of quotas that a kill wasted", figures.Wasted);
        Row("changes of rules and overrides acknowledged", figures.Edits);
        Row("**of these, lost**", figures.LostEdits);
        Row("items of work accepted", figures.Items);
        Row("**of these, never delivered**", figures.LostItems);
        Row("items delivered once more after a kill", figures.Redelivered);
        Row("**deliveries out of order, or of work that was done before**", figures.Misdelivered);
        Row("**damaged databases**", figures.Damaged);
        table.Rows.Add(["time from the start of a server to its first answer, median", $"{figures.StartSeconds.Order().ElementAt(figures.StartSeconds.Count / 2):0.0} s"]);
    }
}
