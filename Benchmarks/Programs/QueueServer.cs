using System.Net;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>A server with a data folder, a queue and balances, and the receiver of that queue. A delivery lasts until the caller answers it.</summary>
internal sealed class QueueServer : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromMinutes(5) };
    private readonly string _url = $"http://127.0.0.1:{FreePorts.Take()}/work/";
    private readonly RunningServer _ports = RunningServer.OnFreePorts();
    private HttpListener _receiver = new();
    private ServerProcess? _process;

    public QueueServer() => _folder.Write("rules.yaml", $$"""
        version: 1
        rules:
          - id: work
            key: [user]
            limit: { algorithm: queue, capacity: 20000, drain: 10000/s }
            deliver: { url: "{{_url}}", timeout: 10m }
          - { id: prepaid, key: [customer], on-error: deny, limit: { algorithm: credits, max: 1000000, initial: 1000000 } }
        """);

    public int ProcessId => _process!.Id;

    /// <summary>Kills the server if it runs, and starts it on the same data.</summary>
    public async Task StartAsync(long heapBytes)
    {
        Kill();
        (_receiver = new() { Prefixes = { _url } }).Start();
        _process = await ServerProcess.StartAsync(
            _ports.HttpPort,
            [
                "env", $"DOTNET_GCHeapHardLimit=0x{heapBytes:X}", "dotnet", Path.Combine(AppContext.BaseDirectory, "throttle.dll"), "serve",
                "--data", _folder.PathOf("data"), "--advertised-address", "127.0.0.1", .. _ports.Arguments(_folder.PathOf("rules.yaml")),
            ]);
    }

    /// <summary>Hands work over.</summary>
    /// <returns>False if the server is full.</returns>
    public async Task<bool> EnqueueAsync(string key, int id, byte[] payload)
    {
        using var answer = await PostAsync($"queues/work/{key}?id={id}", new ByteArrayContent(payload));
        return answer.StatusCode != HttpStatusCode.TooManyRequests && answer.EnsureSuccessStatusCode().IsSuccessStatusCode;
    }

    /// <summary>Returns the number of items that have become dead letters since the start.</summary>
    public Task<double> CountFailedAsync() => TrafficServers.MetricAsync(_ports, "throttle_work_total{", "\"failed\"");

    /// <summary>Retries the dead letters of all keys with one call.</summary>
    public async Task RetryAllAsync()
    {
        using var answer = await PostAsync("rules/work/retry-failed", JsonContent.Create(new { allKeys = true }));
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"The retry has failed: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    /// <summary>Takes one credit of a customer, and tells whether that worked.</summary>
    public async Task<bool> ChargeAsync(int customer)
    {
        using var answer = await PostAsync("acquire", new StringContent($$$"""{"attributes":{"customer":"{{{customer}}}"}}"""));
        return answer.IsSuccessStatusCode;
    }

    /// <summary>Waits for the next delivery.</summary>
    /// <exception cref="TimeoutException">None came for a minute.</exception>
    public Task<HttpListenerContext> ReceiveAsync() => _receiver.GetContextAsync().WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System);

    public void Dispose()
    {
        Kill();
        _http.Dispose();
        _folder.Dispose();
    }

    private Task<HttpResponseMessage> PostAsync(string path, HttpContent body) =>
        _http.PostAsync(new Uri($"http://127.0.0.1:{_ports.HttpPort}/v1/{path}"), body);

    private void Kill()
    {
        _process?.Dispose();
        _process = null;
        _receiver.Close();
    }
}
