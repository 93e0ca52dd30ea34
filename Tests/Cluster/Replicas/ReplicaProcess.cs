using System.Net;
using Throttle.Tests.Cluster.Processes;

namespace Throttle.Tests.Cluster.Replicas;

/// <summary>One real replica of the harness' web application, with the time-outs of production.</summary>
internal sealed class ReplicaProcess(TestProcess process, int release, int port) : IAsyncDisposable
{
    private static readonly HttpClient Http = new() { Timeout = Patience.OfTest };

    public TestProcess Process => process;

    public int Release => release;

    /// <summary>Whether a scene has ended it.</summary>
    public bool IsEnded { get; set; }

    /// <summary>Returns once it listens. It need not have joined the others.</summary>
    public static async Task<ReplicaProcess> StartAsync(string application, int release, RedisServer redis)
    {
        var port = FreePorts.Take();
        string[] arguments = ["replica", application, $"{release}", $"127.0.0.1:{redis.Port}", $"{port}"];
        var process = TestProcess.Start("env", ["-u", TestProcess.HookVariable, "dotnet", FaultTests.Harness, .. arguments]);
        await process.WaitForOutputAsync("Application started");
        return new(process, release, port);
    }

    public async Task<HttpStatusCode> CallAsync(string path)
    {
        using var response = await Http.GetAsync($"http://127.0.0.1:{port}/{path}");
        return response.StatusCode;
    }

    public Task<string> ReadAsync(string path) => Http.GetStringAsync($"http://127.0.0.1:{port}/{path}");

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
