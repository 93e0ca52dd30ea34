using System.Net;
using System.Net.Sockets;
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

    public Member(string name, string[] store, string rules, string logs)
    {
        var grpcPort = FreePorts.Take();
        (Name, _log) = (name, Path.Combine(logs, $"{name}.log"));
        Http = new(new($"http://127.0.0.1:{_port}"));
        Grpc = new(new($"http://127.0.0.1:{grpcPort}"), new() { Timeout = TimeSpan.FromSeconds(45) });
        _arguments =
        [
            "--grpc-port", $"{grpcPort}", "--redis-port", "0", "--rules", rules, .. store,
            "--advertised-address", "127.0.0.1", "--silo-port", $"{FreePorts.Take()}", "--gateway-port", $"{Gateway.Port}",

            // As in a cluster. In 0.4.0, a watched file undoes an Orleans client's edit during the only server's stop.
            "--watch", "false",

            // A busy machine must not look like a crash, after which counts may differ.
            "--detection-time", "2m", "--answer-timeout", "30s", "--drain-timeout", "2m", "--drain-delay", "1s",
        ];
    }

    public string Name { get; }

    public IPEndPoint Gateway { get; } = new(IPAddress.Loopback, FreePorts.Take());

    /// <summary>The program that runs; null if none does.</summary>
    public string? Program { get; private set; }

    public ServerClient Http { get; }

    public RemoteThrottle Grpc { get; }

    /// <summary>Whether a load balancer would send requests here.</summary>
    public bool IsServing => _isServing;

    public async Task StartAsync(string program)
    {
        await File.AppendAllTextAsync(_log, $"Starting {program}\n");
        _process = await ServerProcess.StartAsync(_port, ["dotnet", .. CommandOf(program, _port)]);
        Program = program;
        await Wait.ForAsync($"{Name} to be ready", async () =>
            await Http.SendAsync(HttpMethod.Get, "/health/ready") is not (HttpStatusCode.OK, _) and var health ? $"it answers {health}"
            : (await Grpc.PeekAsync(new([("quota", "ready")]))).Error?.ToString());
        _isServing = true;
    }

    /// <summary>Runs a program whose start fails, because its HTTP port is taken.</summary>
    public async Task FailToStartAsync(string program)
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        var run = await TestProcess.RunAsync("dotnet", CommandOf(program, port));
        await File.AppendAllTextAsync(_log, $"Starting {program} on a taken port\n{run.Output}{run.Error}");
        if (run.ExitCode == 0 || !run.Error.Contains($"{port}", StringComparison.Ordinal))
        {
            throw new InvalidOperationException($"{Name} did not fail for the taken port {port}; see '{_log}'.");
        }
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

        await KillAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Grpc.Dispose();
        Http.Dispose();
        await KillAsync();
    }

    /// <summary>Kills the process if it still runs, and saves its output.</summary>
    public async Task KillAsync()
    {
        _isServing = false;
        Program = null;
        if (Interlocked.Exchange(ref _process, null) is { } process)
        {
            process.Dispose();
            await File.AppendAllTextAsync(_log, await process.ReadOutputAsync());
        }
    }

    private string[] CommandOf(string program, int port) =>
        [program, "serve", "--urls", $"http://127.0.0.1:{port}", .. _arguments];
}
