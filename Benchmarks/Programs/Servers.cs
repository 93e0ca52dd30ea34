using System.Diagnostics.CodeAnalysis;
using Throttle.Testing;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Benchmarks.Programs;

/// <summary>Starts the servers to measure: nodes and silos of Throttle, and other products.</summary>
internal sealed class Servers : IDisposable
{
    /// <summary>One rule with a bucket for each user. The bucket refills at once, so it never refuses a request and is soon full again.</summary>
    private const string Rules = """
        version: 1
        rules:
          - id: per-user
            key: [user]
            limit: { algorithm: token-bucket, capacity: 1000000, refill: 1000000/s }
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("throttle-benchmarks-");
    private readonly List<ServerProcess> _processes = [];

    /// <summary>Starts one node, which keeps its buckets in its own process.</summary>
    public async Task<RunningServer> StartNodeAsync()
    {
        var server = RunningServer.OnFreePorts();
        var process = await StartAsync(server.HttpPort, ["dotnet", ProgramFile("throttle"), "serve", .. server.Arguments(RuleFile("node.yaml"))]);
        return server with { Processes = [process] };
    }

    /// <summary>Starts one node with a configuration of Envoy's ratelimit service. It limits each user, but never refuses.</summary>
    public async Task<RunningServer> StartEnvoyNodeAsync()
    {
        var server = RunningServer.OnFreePorts() with { GrpcPort = FreePorts.Take() };
        var configuration = Path.Combine(_folder.FullName, "envoy.yaml");
        File.WriteAllText(configuration, "domain: test\ndescriptors:\n  - { key: user, rate_limit: { unit: second, requests_per_unit: 4294967295 } }\n");
        var process = await StartAsync(
            server.HttpPort, ["dotnet", ProgramFile("throttle"), "serve", "--envoy-config", configuration, .. server.Arguments(RuleFile("node.yaml"))]);
        return server with { Processes = [process] };
    }

    /// <summary>Starts the silos of a cluster, which keeps all data in memory.</summary>
    /// <param name="silos">The number of silos.</param>
    /// <param name="answerTimeout">The longest wait for a bucket. By default a slow answer counts as a slow answer, not as an error.</param>
    /// <returns>The ports of the first silo, with the processes of all silos.</returns>
    public async Task<RunningServer> StartClusterAsync(int silos, string answerTimeout = "1m")
    {
        var rules = RuleFile("silo.yaml");
        var primary = ServerProcess.Text(FreePorts.Take());
        var all = new List<RunningServer>();
        for (var i = 0; i < silos; i++)
        {
            var server = RunningServer.OnFreePorts();
            var process = await StartAsync(
                server.HttpPort,
                [
                    "dotnet", ProgramFile("Throttle.Silo"),
                    "--silo-port", i == 0 ? primary : ServerProcess.Text(FreePorts.Take()),
                    "--gateway-port", ServerProcess.Text(FreePorts.Take()),
                    "--primary", $"127.0.0.1:{primary}",
                    "--answer-timeout", answerTimeout,
                    .. server.Arguments(rules),
                ]);
            all.Add(server with { Processes = [process] });
        }

        return RunningServer.Together([.. all]);
    }

    /// <summary>Starts a Redis server that writes nothing to disk.</summary>
    public async Task<RunningServer> StartRedisAsync()
    {
        var port = FreePorts.Take();
        return new(0, port, await StartAsync(port, InstalledPrograms.Find("redis-server")!, "--port", ServerProcess.Text(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"));
    }

    /// <summary>Starts Garnet.</summary>
    public async Task<RunningServer> StartGarnetAsync()
    {
        var port = FreePorts.Take();
        return new(0, port, await StartAsync(port, InstalledPrograms.Find("garnet-server")!, "--port", ServerProcess.Text(port), "--bind", "127.0.0.1", "--memory", "1g", "--index", "64m"));
    }

    /// <summary>Starts nginx as one process. It limits requests by the argument <c>user</c>, and answers with a small file.</summary>
    public async Task<RunningServer> StartNginxAsync()
    {
        var port = FreePorts.Take();
        File.WriteAllText(Path.Combine(_folder.FullName, "answer"), ConstantAnswer.Body);
        var configuration = Path.Combine(_folder.FullName, "nginx.conf");
        File.WriteAllText(configuration, $$"""
            daemon off; master_process off; pid {{_folder.FullName}}/nginx.pid; error_log stderr crit;
            user root;
            events { worker_connections 1024; }
            http {
              access_log off; keepalive_requests 1000000000; client_body_temp_path {{_folder.FullName}};
              limit_req_zone $arg_user zone=users:32m rate=1000000r/s;
              server {
                listen 127.0.0.1:{{port}}; root {{_folder.FullName}}; default_type application/json;
                location = /answer { limit_req zone=users burst=1000000 nodelay; }
              }
            }
            """);
        return new(port, 0, await StartAsync(port, InstalledPrograms.Find("nginx")!, "-c", configuration, "-p", _folder.FullName));
    }

    /// <summary>Starts an ASP.NET Core server that gives the same answer to every request.</summary>
    public async Task<RunningServer> StartConstantAnswerAsync()
    {
        var port = FreePorts.Take();
        return new(port, 0, await StartAsync(port, [.. OwnProcess.Command, ConstantAnswer.Command, ServerProcess.Text(port)]));
    }

    /// <summary>Tells whether a program is missing, and why its contender cannot take part.</summary>
    public static bool IsMissing(string program, [NotNullWhen(true)] out string? reason)
    {
        reason = InstalledPrograms.Find(program) is null ? $"{program} is not installed" : null;
        return reason is not null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    private async Task<int> StartAsync(int port, params string[] command)
    {
        _processes.Add(await ServerProcess.StartAsync(port, command));
        return _processes[^1].Id;
    }

    // The build copies these programs into the folder of the benchmark.
    private static string ProgramFile(string name) => Path.Combine(AppContext.BaseDirectory, $"{name}.dll");

    private string RuleFile(string name)
    {
        var file = Path.Combine(_folder.FullName, name);
        File.WriteAllText(file, Rules);
        return file;
    }
}
