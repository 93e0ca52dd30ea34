using System.Diagnostics;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Queues;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Measures persisted queues beside BullMQ, with the same receiver. Each round fills a paused queue, and then drains it.</summary>
internal static class QueueSpeed
{
    private const int Keys = 1_000;
    private const int Items = 5_000;
    private const int DrainSeconds = 10;

    /// <summary>Measures enqueues and deliveries over many keys.</summary>
    public static async Task CompareAsync(Session session)
    {
        await using var receiver = new WorkReceiver();
        await receiver.StartAsync();
        using var programs = new WorkSenders();
        var senders = await programs.StartAsync(receiver.Url);
        var rounds = senders.ToDictionary(sender => sender, _ => new List<Round>());
        for (var round = 0; round < session.Effort.WarmUpRounds + session.Effort.Rounds; round++)
        {
            foreach (var sender in round % 2 == 0 ? senders : Enumerable.Reverse(senders))
            {
                var rates = await RunRoundAsync(sender, receiver, Items, Keys, perSecond: null);
                session.Progress($"{sender.Name}: {rates.Enqueued:N0} enqueues/s, {rates.Delivered:N0} deliveries/s");
                if (round >= session.Effort.WarmUpRounds)
                {
                    rounds[sender].Add(rates);
                }
            }
        }

        var table = session.AddTable("Server", "Enqueues/s", "Against BullMQ", "Deliveries/s", "Against BullMQ");
        var peer = rounds[senders[^1]];
        foreach (var (sender, own) in rounds)
        {
            table.Rows.Add([sender.Name, .. CellsOf(own, peer, round => round.Enqueued), .. CellsOf(own, peer, round => round.Delivered)]);
        }
    }

    /// <summary>Measures how close one key with a slow receiver comes to its drain.</summary>
    public static async Task DrainAsync(Session session)
    {
        await using var receiver = new WorkReceiver { Delay = TimeSpan.FromSeconds(0.3) };
        await receiver.StartAsync();
        using var programs = new WorkSenders();
        var senders = await programs.StartAsync(receiver.Url);
        var table = session.AddTable("Drain", "Server", "Deliveries/s", "Of the drain", "Busiest second");
        foreach (var sender in senders)
        {
            session.Progress($"{sender.Name} warms up");
            await RunRoundAsync(sender, receiver, Items, keys: 1, perSecond: 500);
        }

        foreach (var drain in (int[])[25, 500])
        {
            foreach (var sender in senders)
            {
                session.Progress($"{sender.Name} at {drain}/s");

                // The last item begins a new second, so that a sender with fixed windows is measured over whole windows.
                var round = await RunRoundAsync(sender, receiver, (drain * DrainSeconds) + 1, keys: 1, drain);
                var busiest = Arrival.CountBusiestSecond(receiver.Arrivals);
                table.Rows.Add([$"`{drain}/s`", sender.Name, $"{round.Delivered:N1}", $"{round.Delivered / drain:P1}", $"{busiest}"]);
            }
        }
    }

    private static async Task<Round> RunRoundAsync(IWorkSender sender, WorkReceiver receiver, int items, int keys, int? perSecond)
    {
        await sender.PauseAsync();
        receiver.Arrivals.Clear();
        var began = Stopwatch.GetTimestamp();
        await sender.EnqueueAsync(items, keys);
        var enqueuing = Stopwatch.GetElapsedTime(began);
        Loops.Must(receiver.Arrivals.IsEmpty);

        await sender.ResumeAsync(perSecond);
        await receiver.WaitForAsync(items);
        Loops.Must(receiver.Arrivals.DistinctBy(arrival => arrival.Id).Count() == items);
        var delivering = receiver.Arrivals.Max(arrival => arrival.At) - receiver.Arrivals.Min(arrival => arrival.At);

        // The sender still stores its last results, which must not slow the next one down.
        await Task.Delay(TimeSpan.FromSeconds(0.5), TimeProvider.System);
        return new(items / enqueuing.TotalSeconds, (items - 1) / delivering.TotalSeconds);
    }

    private static string[] CellsOf(List<Round> own, List<Round> peer, Func<Round, double> rateOf)
    {
        var ratios = own.Zip(peer, (ours, theirs) => rateOf(ours) / rateOf(theirs));
        return [$"{Spread.Of(own.Select(rateOf)).Median:N0}", own == peer ? "" : Spread.Of(ratios).AsRatio()];
    }

    /// <summary>The items a second of one round.</summary>
    private sealed record Round(double Enqueued, double Delivered);
}
