using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Faults;

/// <summary>The replica of a store, and the host name or the sentinels that lead the silos to the primary.</summary>
internal sealed class Failover(FaultStore primary, FaultStore replica, string folder) : IDisposable
{
    private const string HostName = "store.test";
    private const int SentinelPort = 26_379;

    private readonly List<Node> _sentinels = [];

    /// <summary>The option with which a silo uses the store.</summary>
    public string[] Option => _sentinels.Count == 0
        ? primary.OptionAt(HostName)
        : ["--redis", $"{string.Join(',', _sentinels.Select(one => one.Endpoint))},serviceName=main"];

    private string HostsFile => Path.Combine(folder, "hosts");

    public async Task StartAsync(PrivateNetwork network, StoreLayout layout)
    {
        await replica.StartAsReplicaAsync(primary);
        await PointAtAsync(primary);

        // Only the processes of the private network see this mount.
        await InstalledPrograms.RunAsync("mount", "--bind", HostsFile, "/etc/hosts");
        for (var i = 0; layout == StoreLayout.Sentinel && i < 3; i++)
        {
            var settings = Path.Combine(folder, $"sentinel{i}.conf");
            await File.WriteAllLinesAsync(
                settings, ["protected-mode no", $"sentinel monitor main {primary.Node.Machine.Address} 6379 2", "sentinel down-after-milliseconds main 3000"]);
            _sentinels.Add(new(await network.AddMachineAsync(), SentinelPort, [InstalledPrograms.Find("redis-server")!, settings, "--sentinel"]));
            await _sentinels[^1].StartAsync();
        }
    }

    /// <summary>Asks a sentinel for a failover, as an operator does before maintenance.</summary>
    public Task AskSentinelAsync() =>
        InstalledPrograms.RunAsync("redis-cli", "-e", "-h", $"{_sentinels[^1].Machine.Address}", "-p", $"{SentinelPort}", "sentinel", "failover", "main");

    /// <summary>Demotes the primary or cuts it off, promotes the replica, and moves the host name.</summary>
    public async Task MoveAsync(bool isPlanned)
    {
        await (isPlanned ? primary.DemoteAsync(replica) : primary.Node.Machine.CutAsync());
        await replica.PromoteAsync();
        await PointAtAsync(replica);
    }

    public void Dispose()
    {
        _sentinels.ForEach(sentinel => sentinel.Dispose());
        replica.Node.Dispose();
    }

    private Task PointAtAsync(FaultStore store) =>
        File.WriteAllTextAsync(HostsFile, $"127.0.0.1 localhost {Environment.MachineName}\n{store.Node.Machine.Address} {HostName}\n");
}
