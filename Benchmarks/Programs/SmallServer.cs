using StackExchange.Redis;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>A server with a limited heap. Its limits are so high that only a failure refuses a request.</summary>
internal sealed class SmallServer : IDisposable
{
    private const string Rules = """
        version: 1
        rules:
          - { id: month, key: [a], on-error: deny, limit: { algorithm: fixed-window, limit: 1000000, window: 30d } }
          - { id: fast, key: [b], on-error: deny, limit: { algorithm: token-bucket, capacity: 1000000, refill: 1000000/s } }
          - { id: slow, key: [c], on-error: deny, durability: memory, limit: { algorithm: token-bucket, capacity: 10, refill: 1/h } }
          - { id: jobs, key: [d], on-error: deny, durability: memory, limit: { algorithm: concurrency, limit: 10000, lease: 1h } }
          - { id: prepaid, key: [e], on-error: deny, limit: { algorithm: credits, max: 1000000000, initial: 1000000000 } }
        """;

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(8) };
    private readonly RunningServer _ports = RunningServer.OnFreePorts();
    private ServerProcess? _process;

    public async Task StartAsync(long heapBytes, bool hasStore)
    {
        _folder.Write("rules.yaml", Rules);
        string[] program = ["dotnet", Path.Combine(AppContext.BaseDirectory, "throttle.dll"), "serve"];
        string[] store = hasStore ? ["--data", _folder.PathOf("data"), "--advertised-address", "127.0.0.1"] : [];
        var ports = _ports.Arguments(_folder.PathOf("rules.yaml"));
        _process = await ServerProcess.StartAsync(
            _ports.RedisPort, ["env", $"DOTNET_GCHeapHardLimit=0x{heapBytes:X}", .. program, .. store, .. ports]);
        await Eventually.IsTrueAsync(IsReadyAsync, "the server is ready");
    }

    public Task<ConnectionMultiplexer> ConnectAsync() =>
        ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{_ports.RedisPort},asyncTimeout=60000,connectTimeout=60000");

    public async Task<bool> IsReadyAsync()
    {
        try
        {
            using var answer = await _http.GetAsync(new Uri($"http://127.0.0.1:{_ports.HttpPort}/health/ready"));
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }

    /// <summary>Stops the server, which must then store its buckets.</summary>
    /// <returns>The number of times that its log names an <see cref="OutOfMemoryException"/>.</returns>
    public async Task<int> StopAsync()
    {
        _process!.Send(signal: 15);
        await _process.WaitForExitAsync();
        var log = await _process.ReadOutputAsync();
        return _process.ExitCode == 0
            ? log.AsSpan().Count(nameof(OutOfMemoryException))
            : throw new InvalidOperationException($"The server has ended with the code {_process.ExitCode}: {log}");
    }

    public void Dispose()
    {
        _process?.Dispose();
        _http.Dispose();
        _folder.Dispose();
    }
}
