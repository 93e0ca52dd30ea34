using System.Diagnostics;
using System.Net;
using Throttle.Benchmarks.Measuring;
using Throttle.Benchmarks.Programs;

namespace Throttle.Benchmarks.Scenarios;

/// <summary>Measures one key's enqueues and deliveries, one at a time, in a short and in a long queue. Each queue has its own server.</summary>
internal sealed class QueueDepth : IDisposable
{
    // Enqueues and deliveries alternate in steps of so many items, so that the depth stays.
    private const int Step = 5;

    private readonly QueueServer _server = new();
    private HttpListenerContext? _delivery;
    private int _items;

    public static async Task RunAsync(Session session)
    {
        using QueueDepth deep = new(), shallow = new();
        session.Progress("filling the queues");
        await Task.WhenAll(deep.FillAsync(10_000), shallow.FillAsync(10));
        var table = session.AddTable("Items/s", "Depth 10", "Depth 10,000", "Ratio");
        foreach (var name in (string[])["enqueue", "delivery"])
        {
            session.Progress(name);
            var rates = await session.MeasureAsync([shallow.Measure(name is "enqueue"), deep.Measure(name is "enqueue")]);
            table.Rows.Add([name, .. rates.Select(own => $"{Spread.Of(own).Median:N0}"), Spread.Of(rates[1].Zip(rates[0], (a, b) => a / b)).AsRatio()]);
        }
    }

    public void Dispose() => _server.Dispose();

    private async Task FillAsync(int depth)
    {
        await _server.StartAsync(heapBytes: 1L << 30);
        await EnqueueAsync(depth - Step);
        _delivery = await _server.ReceiveAsync();

        // Both servers must have compiled their code before they are compared.
        for (var i = 0; i < 1000; i++)
        {
            await EnqueueAsync(Step);
            await DeliverAsync(Step);
        }
    }

    private Contender Measure(bool isEnqueue) => new("", [_server.ProcessId], async time =>
    {
        var (items, spent) = (0, TimeSpan.Zero);
        for (; spent < time; items += Step)
        {
            var (enqueues, deliveries) = (await EnqueueAsync(Step), await DeliverAsync(Step));
            spent += isEnqueue ? enqueues : deliveries;
        }

        return new(items, spent.TotalSeconds);
    });

    private async Task<TimeSpan> EnqueueAsync(int count)
    {
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < count; i++)
        {
            Loops.Must(await _server.EnqueueAsync("one", _items++, new byte[20]));
        }

        return Stopwatch.GetElapsedTime(began);
    }

    private async Task<TimeSpan> DeliverAsync(int count)
    {
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < count; i++)
        {
            await _delivery!.Request.InputStream.CopyToAsync(Stream.Null);
            _delivery.Response.ContentLength64 = 0;
            _delivery.Response.Close();
            _delivery = await _server.ReceiveAsync();
        }

        return Stopwatch.GetElapsedTime(began);
    }
}
