using System.Diagnostics;
using System.Text;
using Throttle.Testing;
using Throttle.Tests.Harness.Kills;

namespace Throttle.Tests.Harness.Restarts;

/// <summary>A server on loopback with the default settings, which starts again on the same ports.</summary>
internal sealed class TrialServer(string[] options) : IAsyncDisposable
{
    private readonly int _port = FreePorts.Take();
    private readonly StringBuilder _earlierLog = new();
    private TestProcess? _process;
    private volatile bool _isReady;

    public ServerClient Client => field ??= new(new($"http://127.0.0.1:{_port}"));

    /// <summary>Whether a load balancer would send requests to it.</summary>
    public bool IsReady => _isReady;

    /// <summary>The lines of all its processes.</summary>
    public string[] Log => $"{_earlierLog}{_process?.Error}".Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public async Task StartAsync()
    {
        await EndProcessAsync();
        _process = TestProcess.Start("dotnet", [
            Path.Combine(AppContext.BaseDirectory, "throttle.dll"), "serve", "--urls", $"http://127.0.0.1:{_port}",
            "--redis-port", "0", "--grpc-port", "0", "--gateway-port", "0", "--log", "Throttle.Grains.Snapshots=Debug", .. options]);
        await _process.WaitForOutputAsync($"http://127.0.0.1:{_port}");
        _isReady = true;
    }

    /// <returns>The time of the stop.</returns>
    public async Task<TimeSpan> StopAsync()
    {
        _isReady = false;
        var began = Stopwatch.GetTimestamp();
        _process!.Terminate();
        var code = await _process.WaitForExitAsync();
        return code == 0 ? Stopwatch.GetElapsedTime(began) : throw new InvalidOperationException($"The stop ended with {code}: {_process.Error}");
    }

    public Task KillAsync()
    {
        _isReady = false;
        return _process!.KillAsync();
    }

    /// <summary>Kills the server after it has announced its snapshot in the store, while it writes the pages.</summary>
    public async Task KillDuringSnapshotAsync()
    {
        _isReady = false;
        _process!.Terminate();
        await _process.WaitForErrorAsync("Writing a snapshot");

        // A kill first searches for child processes, which takes longer than a snapshot.
        _process.Freeze();
        await KillAsync();
    }

    /// <summary>Takes a permit for so many new values of an attribute.</summary>
    public async Task FillAsync(string attribute, int keys)
    {
        foreach (var batch in Enumerable.Range(0, keys).Chunk(500))
        {
            var requests = batch.Select(_ => $$$"""{"attributes":{"{{{attribute}}}":"{{{Guid.NewGuid():N}}}"}}""");
            await Client.SendAsync(HttpMethod.Post, "/v1/acquire", $"[{string.Join(',', requests)}]");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await EndProcessAsync();
        Client.Dispose();
    }

    private async Task EndProcessAsync()
    {
        if (_process is not null)
        {
            _earlierLog.Append(_process.Error);
            await _process.DisposeAsync();
            _process = null;
        }
    }
}
