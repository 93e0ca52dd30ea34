using System.Diagnostics;
using System.Net;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;
using Throttle.Testing;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Fills a server with a small heap until it refuses, and starts it on more stored work than its heap holds.</summary>
internal static class Backlogs
{
    private const int ItemBytes = 60_000;
    private const long SmallHeap = 256L << 20;

    public static async Task RunAsync(Session session)
    {
        var table = session.AddTable("Work", "Keys", "Accepted", "Delivered", "Repeated", "Time", "Peak memory", "Failed charges");
        var items = session.Effort.Rounds < Effort.Full.Rounds ? 4_800 : 17_600;
        foreach (var (keys, heap) in (ValueTuple<int, long>[])[(items / 16, SmallHeap), (items / 16, 64 * SmallHeap), (items, 64 * SmallHeap)])
        {
            session.Progress($"{keys:N0} keys, accepted with {heap >> 20} MiB");
            using var server = new QueueServer();
            await server.StartAsync(heap);
            var (accepted, payload) = (0, new byte[ItemBytes]);
            new Random(1).NextBytes(payload);
            await Parallel.ForAsync(0, items, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (id, _) =>
                Interlocked.Add(ref accepted, await server.EnqueueAsync($"key-{id % keys}", id, payload) ? 1 : 0));

            await server.StartAsync(SmallHeap);
            table.Rows.Add([$"{accepted * (ItemBytes / 1e6):N0} MB", $"{keys:N0}", $"{accepted:N0} of {items:N0}", .. await DrainAsync(server, accepted)]);
        }

        session.Progress($"{items / 16:N0} keys, as dead letters");
        table.Rows.Add(await RetryDeadLettersAsync(items, keys: items / 16));
    }

    /// <summary>Lets all items fail under the small heap, kills the server, and retries them with one call.</summary>
    private static async Task<string[]> RetryDeadLettersAsync(int items, int keys)
    {
        using var server = new QueueServer();
        await server.StartAsync(SmallHeap);
        var payload = new byte[ItemBytes];
        new Random(1).NextBytes(payload);
        var enqueuing = Parallel.ForAsync(0, items, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (id, _) =>
            await Eventually.IsTrueAsync(() => server.EnqueueAsync($"key-{id * keys / items}", id, payload), $"{id} is accepted"));
        await Task.WhenAll(enqueuing, AnswerAsync(server, items, HttpStatusCode.NotFound));
        await Eventually.IsTrueAsync(async () => await server.CountFailedAsync() >= items, "all items are dead letters");

        await server.StartAsync(SmallHeap);
        var draining = DrainAsync(server, items);
        await server.RetryAllAsync();
        return [$"{items * (ItemBytes / 1e6):N0} MB of dead letters", $"{keys:N0}", $"{items:N0} of {items:N0}", .. await draining];
    }

    /// <summary>Answers until so many different items have arrived.</summary>
    /// <returns>The number of deliveries.</returns>
    private static async Task<int> AnswerAsync(QueueServer server, int items, HttpStatusCode status)
    {
        var ids = new HashSet<string>(StringComparer.Ordinal);
        var deliveries = 0;
        for (; ids.Count < items; deliveries++)
        {
            var delivery = await server.ReceiveAsync();
            await delivery.Request.InputStream.CopyToAsync(Stream.Null, CancellationToken.None);
            Loops.Must(delivery.Request.ContentLength64 == ItemBytes);
            ids.Add(delivery.Request.Headers["Throttle-Id"]!);
            delivery.Response.StatusCode = (int)status;
            delivery.Response.ContentLength64 = 0;
            delivery.Response.Close();
        }

        return deliveries;
    }

    private static async Task<string[]> DrainAsync(QueueServer server, int accepted)
    {
        var began = Stopwatch.GetTimestamp();
        using var done = new CancellationTokenSource();
        var charging = ChargeAsync(server, done.Token);
        var deliveries = await AnswerAsync(server, accepted, HttpStatusCode.OK);
        await done.CancelAsync();
        using var process = Process.GetProcessById(server.ProcessId);
        var (seconds, megabytes) = (Stopwatch.GetElapsedTime(began).TotalSeconds, process.PeakWorkingSet64 / 1e6);
        return [$"{accepted:N0}", $"{deliveries - accepted:N0}", $"{seconds:0} s", $"{megabytes:0} MB", await charging];
    }

    /// <summary>Charges ten new balances a second, and counts those that fail.</summary>
    private static async Task<string> ChargeAsync(QueueServer server, CancellationToken done)
    {
        var (asked, failed) = (0, 0);
        while (!done.IsCancellationRequested)
        {
            failed += await server.ChargeAsync(asked++) ? 0 : 1;
            await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System, CancellationToken.None);
        }

        return $"{failed:N0} of {asked:N0}";
    }
}
