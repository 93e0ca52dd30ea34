using System.Net;
using Throttle.Remote;
using Throttle.Tests.Harness.Kills;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Upgrade.Rolling;

/// <summary>One silo. It keeps its ports and its clients while its program is replaced.</summary>
internal sealed class Member : IAsyncDisposable
{
    private const int SigTerm = 15;

    private readonly int _port = FreePorts.Take();
    private readonly string[] _arguments;
    private readonly string _log;
    private ServerProcess? _process;
    private volatile bool _isServing;

    public Member(string name, string redis, string rules, string logs)
    {
        var grpcPort = FreePorts.Take();
        (Name, _log) = (name, Path.Combine(logs, $"{name}.log"));
        Http = new(new($"http://127.0.0.1:{_port}"));
        Grpc = new(new($"http://127.0.0.1:{grpcPort}"), new() { Timeout = TimeSpan.FromSeconds(45) });
        _arguments =
        [
            "--urls", $"http://127.0.0.1:{_port}", "--grpc-port", $"{grpcPort}", "--redis-port", "0", "--rules", rules, "--redis", redis,
            "--advertised-address", "127.0.0.1", "--silo-port", $"{FreePorts.Take()}", "--gateway-port", $"{FreePorts.Take()}",

            // A busy machine must not look like a crash, after which counts may differ.
            "--detection-time", "2m", "--answer-timeout", "30s", "--drain-timeout", "2m", "--drain-delay", "1s",
        ];
    }

    public string Name { get; }

    public ServerClient Http { get; }

    public RemoteThrottle Grpc { get; }

    /// <summary>Whether a load balancer would send requests here.</summary>
    public bool IsServing => _isServing;

    public async Task StartAsync(string program)
    {
        await File.AppendAllTextAsync(_log, $"Starting {program}\n");
        _process = await ServerProcess.StartAsync(_port, ["dotnet", program, "serve", .. _arguments]);
        await Wait.ForAsync($"{Name} to be ready", async () =>
            await Http.SendAsync(HttpMethod.Get, "/health/ready") is not (HttpStatusCode.OK, _) and var health ? $"it answers {health}"
            : (await Grpc.PeekAsync(new([("quota", "ready")]))).Error?.ToString());
        _isServing = true;
    }

    public async Task StopAsync()
    {
        _isServing = false;
        _process!.Send(SigTerm);
        await Wait.ForAsync($"{Name} to stop", () => Task.FromResult(_process.HasEnded ? null : "it still runs"));
        if (_process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{Name} stopped with the code {_process.ExitCode}; see '{_log}'.");
        }

        await EndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Grpc.Dispose();
        Http.Dispose();
        await EndAsync();
    }

    private async Task EndAsync()
    {
        if (Interlocked.Exchange(ref _process, null) is { } process)
        {
            process.Dispose();
            await File.AppendAllTextAsync(_log, await process.ReadOutputAsync());
        }
    }
}
