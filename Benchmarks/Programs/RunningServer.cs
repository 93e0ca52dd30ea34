using System.Diagnostics;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>A running server.</summary>
/// <param name="HttpPort">The port for HTTP; 0 for none.</param>
/// <param name="RedisPort">The port for the Redis protocol; 0 for none.</param>
/// <param name="Processes">The ids of the server's processes.</param>
internal sealed record RunningServer(int HttpPort, int RedisPort, params IReadOnlyList<int> Processes)
{
    /// <summary>The port for gRPC; 0 for none.</summary>
    public int GrpcPort { get; init; }

    /// <summary>The port for Orleans clients; 0 for none.</summary>
    public int GatewayPort { get; init; }

    /// <summary>The memory of the server's processes at the moment, in millions of bytes.</summary>
    public double Megabytes => Processes.Sum(id =>
    {
        using var process = Process.GetProcessById(id);
        return process.WorkingSet64 / 1e6;
    });

    /// <summary>Chooses free ports for a node or a silo that is about to start.</summary>
    public static RunningServer OnFreePorts() => new(FreePorts.Take(), FreePorts.Take());

    /// <summary>Returns the ports of the first server, with the processes of all.</summary>
    public static RunningServer Together(RunningServer[] all) => all[0] with { Processes = [.. all.SelectMany(each => each.Processes)] };

    /// <summary>Returns the arguments that nodes and silos have in common.</summary>
    public string[] Arguments(string rules) =>
        ["--urls", $"http://127.0.0.1:{HttpPort}", "--redis-port", ServerProcess.Text(RedisPort), "--grpc-port", ServerProcess.Text(GrpcPort), "--rules", rules];
}
