using System.Globalization;
using Throttle.Tests.Harness.Programs;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Silos and their store, each on a machine of its own, with the default settings.</summary>
internal sealed class FaultCluster : IDisposable
{
    private const int HttpPort = 8080;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("throttle-faults-");

    private string ClockFile => Path.Combine(_folder.FullName, "clock");

    /// <summary>The silos.</summary>
    public IReadOnlyList<Node> Silos { get; private set; } = [];

    /// <summary>The store of the list of members, the rules and the persisted buckets.</summary>
    public FaultStore Store { get; private set; } = null!;

    /// <summary>The replica of the store; null for a single server.</summary>
    public Failover? Failover { get; private set; }

    /// <summary>The option with which a silo uses the store.</summary>
    public string[] StoreOption => Failover?.Option ?? Store.OptionAt($"{Storage.Machine.Address}");

    /// <summary>The process of the store.</summary>
    public Node Storage => Store.Node;

    /// <summary>Starts all machines.</summary>
    /// <param name="rules">The rules, as YAML.</param>
    /// <param name="movesClocks">Whether <see cref="SetClock"/> will be used.</param>
    /// <param name="isPostgres">Whether the store is PostgreSQL, not Redis.</param>
    /// <param name="layout">The way in which the silos reach the store.</param>
    /// <param name="silos">The number of silos.</param>
    public static async Task<FaultCluster> StartAsync(
        string rules, bool movesClocks, bool isPostgres = false, StoreLayout layout = StoreLayout.Single, int silos = 3)
    {
        var cluster = new FaultCluster();
        try
        {
            var network = await PrivateNetwork.CreateAsync();
            await cluster.StartStoreAsync(network, isPostgres, layout);
            await cluster.StartSilosAsync(network, rules, movesClocks, silos);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Sets the clock of the last silo apart from the others.</summary>
    /// <param name="offset">The difference to the true time.</param>
    public void SetClock(TimeSpan offset) => File.WriteAllText(ClockFile, string.Create(CultureInfo.InvariantCulture, $"+{offset.TotalSeconds:0}\n"));

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var node in Silos)
        {
            node.Dispose();
        }

        Failover?.Dispose();
        Store?.Node.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task StartStoreAsync(PrivateNetwork network, bool isPostgres, StoreLayout layout)
    {
        Store = new(await network.AddMachineAsync(), Path.Combine(_folder.FullName, "store"), isPostgres);
        await Store.StartEmptyAsync();
        if (layout != StoreLayout.Single)
        {
            Failover = new(Store, new(await network.AddMachineAsync(), Path.Combine(_folder.FullName, "replica"), isPostgres), _folder.FullName);
            await Failover.StartAsync(network, layout);
        }
    }

    private async Task StartSilosAsync(PrivateNetwork network, string rules, bool movesClocks, int count)
    {
        var ruleFile = Path.Combine(_folder.FullName, "rules.yaml");
        File.WriteAllText(ruleFile, rules);
        var silos = new List<Node>();
        for (var i = 0; i < count; i++)
        {
            var machine = await network.AddMachineAsync();
            silos.Add(new(machine, HttpPort, [
                .. movesClocks && i == count - 1 ? await ReplaceClockAsync() : [],
                "dotnet", Path.Combine(AppContext.BaseDirectory, "Throttle.Silo.dll"),
                "--urls", $"http://{machine.Address}:{HttpPort}",
                "--redis-port", "0",
                "--grpc-port", "0",

                // The load balancer looks twice a second whether a silo is ready.
                "--drain-delay", "2s",
                .. StoreOption,
                "--advertised-address", $"{machine.Address}",
                "--webhook-allow", $"{PrivateNetwork.OwnAddress}/32",
                "--rules", ruleFile]));
        }

        Silos = silos;
        await Task.WhenAll(silos.Select(silo => silo.StartAsync()));
    }

    /// <summary>Returns a command that replaces the clock of the last silo. The silo reads the difference to the true time from a file once a second.</summary>
    private async Task<string[]> ReplaceClockAsync()
    {
        SetClock(TimeSpan.Zero);
        var library = await InstalledPrograms.RunAsync("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD");

        // The last setting keeps waits with a time-out from lasting too long.
        return [
            "env", $"LD_PRELOAD={library.Trim()}", $"FAKETIME_TIMESTAMP_FILE={ClockFile}", "FAKETIME_CACHE_DURATION=1",
            "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"];
    }
}
