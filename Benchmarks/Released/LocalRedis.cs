using Throttle.Benchmarks.Programs;

namespace Throttle.Benchmarks.Released;

/// <summary>An empty Redis server on a free loopback port.</summary>
internal sealed class LocalRedis(ServerProcess process, TempFolder folder, int port) : IDisposable
{
    public string Address => $"127.0.0.1:{port}";

    public static async Task<LocalRedis> StartAsync()
    {
        var program = InstalledPrograms.Find("redis-server") ?? throw new InvalidOperationException("redis-server is not installed.");
        var (folder, port) = (new TempFolder(), FreePorts.Take());
        return new(await ServerProcess.StartAsync(port, program, "--port", $"{port}", "--bind", "127.0.0.1", "--save", "", "--dir", folder.Root), folder, port);
    }

    public void Dispose()
    {
        process.Dispose();
        folder.Dispose();
    }
}
