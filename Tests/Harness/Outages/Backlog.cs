using System.Collections.Concurrent;
using System.Net;
using Throttle.Testing;
using Throttle.Tests.Harness.Faults;
using Throttle.Tests.Harness.Kills;

namespace Throttle.Tests.Harness.Outages;

/// <summary>Work that waits on every silo when the fault begins, and its receiver.</summary>
internal sealed class Backlog : IDisposable
{
    private const int Keys = 8;
    private const int ItemsEach = 20;

    private static readonly string Url = $"http://{PrivateNetwork.OwnAddress}:9100/work/";

    private readonly HttpListener _listener = new() { Prefixes = { Url } };
    private readonly ConcurrentDictionary<string, bool> _missing = new(StringComparer.Ordinal);

    public Backlog()
    {
        _listener.Start();
        _ = ReceiveAsync();
    }

    /// <summary>The rules, as lines of a rule file. Each backlog lasts for 40 s.</summary>
    public static IEnumerable<string> Rules => LoadKey.Durabilities.Select(durability => $$"""
          - id: work-{{durability}}
            key: [work-{{durability}}]
            limit: { algorithm: queue, capacity: {{2 * ItemsEach}}, drain: 30/m }
            durability: {{durability}}
            deliver: { url: "{{Url}}" }
        """);

    /// <summary>The accepted items that have not arrived.</summary>
    public int Missing => _missing.Count;

    public async Task FillAsync(Uri silo, IEnumerable<string> durabilities)
    {
        using var server = new ServerClient(silo);
        var queues = durabilities.SelectMany(durability => Enumerable.Range(0, Keys).Select(key => $"work-{durability}/{key}"));
        await Task.WhenAll(queues.Select(queue => FillAsync(server, queue)));
    }

    /// <summary>Returns once every item has arrived, or after the longest wait.</summary>
    public async Task WaitUntilDeliveredAsync(TimeSpan longest)
    {
        for (var waited = 0; !_missing.IsEmpty && waited < longest.TotalSeconds; waited++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        }
    }

    public void Dispose() => _listener.Close();

    private static async Task<bool> TryEnqueueAsync(ServerClient server, string queue, string id) =>
        await server.SendAsync(HttpMethod.Post, $"/v1/queues/{queue}?id={id}", "{}") is (HttpStatusCode.OK or HttpStatusCode.Accepted, _);

    private async Task FillAsync(ServerClient server, string queue)
    {
        for (var item = 0; item < ItemsEach; item++)
        {
            var id = $"{queue.Replace('/', '-')}-{item}";
            _missing[id] = true;
            await Eventually.IsTrueAsync(() => TryEnqueueAsync(server, queue, id), $"the queue {queue} accepts {id}");
        }
    }

    private async Task ReceiveAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                var delivery = await _listener.GetContextAsync();
                _missing.TryRemove(delivery.Request.Headers["Throttle-Id"]!, out _);
                delivery.Response.Close();
            }
            catch (Exception e) when (e is HttpListenerException or ObjectDisposedException)
            {
                // The sender or the trial has ended.
            }
        }
    }
}
