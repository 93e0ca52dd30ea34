using Throttle.Tests.Harness.Faults;

namespace Throttle.Tests.Harness.Outages;

/// <summary>A fault that ends no process, and stays in place.</summary>
/// <param name="Name">The name on the command line.</param>
/// <param name="Event">The fault, as the table names it.</param>
/// <param name="HurtAsync">Causes the fault.</param>
internal sealed record Outage(string Name, string Event, Func<FaultCluster, Task> HurtAsync)
{
    public int Silos { get; init; } = 3;

    /// <summary>Whether no silo has the store, so that only buckets in memory can answer.</summary>
    public bool IsStoreDown { get; init; }

    public static IReadOnlyList<Outage> All { get; } =
    [
        new("store", "one of two silos loses the store", cluster => CutAsync(cluster, cluster.Storage)) { Silos = 2 },
        new("link", "the link between two of three silos breaks", cluster => CutAsync(cluster, cluster.Silos[0])),
        new("down", "the store is silent for all", cluster => cluster.Storage.Machine.CutAsync()) { IsStoreDown = true },
        new("drain", "the same, and one of two silos is stopped", DrainAsync) { Silos = 2, IsStoreDown = true },
    ];

    private static Task CutAsync(FaultCluster cluster, Node other) => cluster.Silos[^1].Machine.CutAsync(other.Machine.Address);

    private static async Task DrainAsync(FaultCluster cluster)
    {
        await cluster.Storage.Machine.CutAsync();
        await Task.Delay(TimeSpan.FromSeconds(5), TimeProvider.System);
        _ = cluster.Silos[^1].StopAsync();
    }
}
