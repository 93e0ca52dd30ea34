using System.Diagnostics;
using System.Net;

namespace Throttle.Tests.Harness.Faults;

/// <summary>Something that goes wrong in a cluster.</summary>
/// <param name="Name">The fault's name on the command line.</param>
/// <param name="Event">The fault, as the table names it.</param>
/// <param name="HurtAsync">Causes the fault.</param>
internal sealed record Fault(string Name, string Event, Func<FaultCluster, Task> HurtAsync)
{
    // The longest time that a cluster may take to answer everything again. It is much longer than any cluster should need.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Steady = TimeSpan.FromSeconds(3);

    /// <summary>Ends the fault; null if it lasts.</summary>
    public Func<FaultCluster, Task>? HealAsync { get; init; }

    /// <summary>Whether the fault ends at once, not after the time that the load runs.</summary>
    public bool IsShort { get; init; }

    /// <summary>The most permits of a <c>memory</c> bucket that the documents allow beyond its rule.</summary>
    public double MemoryBeyond { get; init; }

    /// <summary>The same for a <c>persisted</c> bucket.</summary>
    public double PersistedBeyond { get; init; }

    /// <summary>Whether the store is PostgreSQL, not Redis.</summary>
    public bool IsPostgres => Name.StartsWith("postgres", StringComparison.Ordinal);

    /// <summary>The way in which the silos reach the store.</summary>
    public StoreLayout Layout { get; init; }

    /// <summary>The acknowledged writes that the documents allow the store to lose.</summary>
    public string MayLose { get; init; } = "none";

    /// <summary>Whether the load comes from a .NET client of the cluster. Otherwise it comes by HTTP, through a load balancer.</summary>
    public bool AsksAsClient { get; init; }

    /// <summary>Whether the clocks of the silos are moved.</summary>
    public bool MovesClocks { get; init; }

    /// <summary>All faults, in the order of the table.</summary>
    public static IReadOnlyList<Fault> All { get; } =
    [
        new("none", "nothing", _ => Task.CompletedTask),
        new("update", "a silo stops by SIGTERM, and starts again", cluster => cluster.Silos[2].StopAsync())
        {
            IsShort = true,
            HealAsync = cluster => cluster.Silos[2].StartAsync(),
        },
        new("overlap", "two silos stop 0.15 s apart, and start again", StopTwoAsync)
        {
            IsShort = true,
            HealAsync = cluster => Task.WhenAll(cluster.Silos.Skip(1).Select(silo => silo.StartAsync())),
        },
        new("crash", "a silo crashes (`kill -9`)", cluster => cluster.Silos[2].CrashAsync()),
        new("restart", "all silos crash, and start again", cluster => Task.WhenAll(cluster.Silos.Select(silo => silo.CrashAsync())))
        {
            IsShort = true,
            HealAsync = cluster => Task.WhenAll(cluster.Silos.Select(silo => silo.StartAsync())),
        },
        new("power", "a silo's machine loses power", cluster => CutAsync(cluster)),
        new("client", "the same, asked by a .NET client", cluster => CutAsync(cluster)) { AsksAsClient = true },
        new("pause", "a silo is paused (SIGSTOP), and goes on", cluster => Do(cluster.Silos[2].Freeze)) { HealAsync = cluster => Do(cluster.Silos[2].Thaw) },
        OfPartition("peers", "a silo is cut off from the other silos", Others),
        OfPartition("alone", "a silo is cut off from the other silos and from Redis", OthersAndStore),
        new("blind", "a silo is cut off from Redis for a while", cluster => CutAsync(cluster, cluster.Storage.Machine.Address)) { HealAsync = HealSiloAsync },
        new("callers", "a silo is cut off from the callers", cluster => CutAsync(cluster, PrivateNetwork.OwnAddress)),
        new("redis-crash", "Redis crashes, and starts again later", cluster => cluster.Storage.CrashAsync()) { HealAsync = cluster => cluster.Storage.StartAsync() },
        new("redis-pause", "Redis is paused, and goes on", cluster => Do(cluster.Storage.Freeze)) { HealAsync = cluster => Do(cluster.Storage.Thaw) },
        new("redis-full", "Redis has no memory left for a while", cluster => cluster.Store.TellAsync("config set maxmemory 1"))
        {
            HealAsync = cluster => cluster.Store.TellAsync("config set maxmemory 0"),
        },
        new("redis-empty", "Redis crashes and starts empty, while a silo restarts", cluster => cluster.Storage.CrashAsync())
        {
            HealAsync = StartEmptyAsync,
            PersistedBeyond = LoadKey.Capacity,
            MayLose = "all",
        },
        OfFailover("sentinel", "Sentinel: a planned failover", StoreLayout.Sentinel, cluster => cluster.Failover!.AskSentinelAsync()),
        OfFailover("sentinel-pause", "Sentinel: the primary is paused for good", StoreLayout.Sentinel, cluster => Do(cluster.Storage.Freeze)),
        OfFailover("redis-moved", "Redis becomes a replica, and its name moves", StoreLayout.Named, cluster => cluster.Failover!.MoveAsync(isPlanned: true)),
        OfFailover("redis-power", "Redis loses power, and its name moves", StoreLayout.Named, cluster => cluster.Failover!.MoveAsync(isPlanned: false)),
        new("postgres-silo", "PostgreSQL: a silo crashes (`kill -9`)", cluster => cluster.Silos[2].CrashAsync()),
        OfPartition("postgres-peers", "PostgreSQL: a silo is cut off from the other silos", Others),
        OfPartition("postgres-alone", "a silo is cut off from the other silos and from PostgreSQL", OthersAndStore),
        new("postgres-crash", "PostgreSQL crashes, and starts again later", cluster => cluster.Storage.AbortAsync()) { HealAsync = cluster => cluster.Storage.StartAsync() },
        new("postgres-cut", "PostgreSQL is cut off for a while", cluster => cluster.Storage.Machine.CutAsync()) { HealAsync = cluster => cluster.Storage.Machine.HealAsync() },
        new("postgres-empty", "PostgreSQL crashes and starts empty, while a silo restarts", cluster => cluster.Storage.AbortAsync())
        {
            HealAsync = StartEmptyAsync,
            PersistedBeyond = LoadKey.Capacity,
            MayLose = "all",
        },
        OfFailover("postgres-moved", "PostgreSQL becomes read-only, and its name moves", StoreLayout.Named, cluster => cluster.Failover!.MoveAsync(isPlanned: true)),
        OfFailover("postgres-power", "PostgreSQL loses power, and its name moves", StoreLayout.Named, cluster => cluster.Failover!.MoveAsync(isPlanned: false)),
        new("clock", "the clock of a silo goes an hour ahead, and back later", cluster => Do(() => cluster.SetClock(TimeSpan.FromHours(1))))
        {
            MovesClocks = true,
            HealAsync = cluster => Do(() => cluster.SetClock(TimeSpan.Zero)),
        },
    ];

    /// <summary>The most permits that the documents allow beyond a rule.</summary>
    public double StatedBeyond(string durability) => string.Equals(durability, "memory", StringComparison.Ordinal) ? MemoryBeyond : PersistedBeyond;

    /// <summary>Runs a cluster under load, causes the fault, and ends it.</summary>
    /// <param name="time">The time that the fault lasts, and the shortest time that the load runs afterwards.</param>
    /// <returns>The figures of each durability.</returns>
    public async Task<FaultFigures[]> RunAsync(TimeSpan time)
    {
        using var cluster = await FaultCluster.StartAsync(LoadKey.Rules + LostWrites.Rule, MovesClocks, IsPostgres, Layout);
        using var balancer = new LoadBalancer(cluster.Silos.Select(silo => silo.Endpoint));
        await balancer.WaitUntilAllAreReadyAsync();
        using var stopping = new CancellationTokenSource();
        await using ICaller caller = AsksAsClient ? await ClientCaller.ConnectAsync(cluster) : new HttpCaller(balancer);
        var load = new SteadyLoad(caller, LoadKey.All);
        var asking = load.RunAsync(LoadKey.Rate, stopping.Token);
        var writing = new SteadyLoad(caller, LostWrites.Keys).RunAsync(LostWrites.Rate, stopping.Token);
        await load.WaitUntilSteadyAsync(Steady, Patience);

        var hurtAt = Stopwatch.GetTimestamp();
        var turnedAt = hurtAt;
        await HurtAsync(cluster);
        await Task.Delay(IsShort ? TimeSpan.Zero : time, TimeProvider.System, CancellationToken.None);
        if (HealAsync is not null)
        {
            turnedAt = Stopwatch.GetTimestamp();
            await HealAsync(cluster);
            await Task.Delay(time, TimeProvider.System, CancellationToken.None);
        }

        await load.WaitUntilSteadyAsync(Steady, Patience);
        await stopping.CancelAsync();
        var (asks, lost) = (await asking, await LostWrites.CountAsync(cluster, await writing));
        return [.. LoadKey.Durabilities.Select(durability => FaultFigures.Of(this, durability, asks, hurtAt, turnedAt) with { MayLose = MayLose, Lost = lost })];
    }

    /// <summary>The replica is asynchronous, so the documents allow the loss of its lag.</summary>
    private static Fault OfFailover(string name, string what, StoreLayout layout, Func<FaultCluster, Task> hurt) =>
        new(name, what, hurt) { Layout = layout, MayLose = "the lag", PersistedBeyond = LoadKey.Capacity };

    private static Fault OfPartition(string name, string what, Func<FaultCluster, IPAddress[]> lost) =>
        new(name, what, cluster => CutAsync(cluster, lost(cluster))) { MemoryBeyond = 3 * LoadKey.PerSecond };

    private static async Task StopTwoAsync(FaultCluster cluster)
    {
        var first = cluster.Silos[1].StopAsync();
        await Task.Delay(TimeSpan.FromSeconds(0.15), TimeProvider.System);
        await Task.WhenAll(first, cluster.Silos[2].StopAsync());
    }

    /// <summary>The restarted silo waits for the store, so it finds the empty membership table as early as the others.</summary>
    private static async Task StartEmptyAsync(FaultCluster cluster)
    {
        await cluster.Silos[2].CrashAsync();
        var starting = cluster.Silos[2].StartAsync();
        await Task.Delay(Steady, TimeProvider.System);
        await Task.WhenAll(starting, cluster.Store.StartEmptyAsync());
    }

    private static Task CutAsync(FaultCluster cluster, params IPAddress[] others) => cluster.Silos[2].Machine.CutAsync(others);

    private static Task HealSiloAsync(FaultCluster cluster) => cluster.Silos[2].Machine.HealAsync();

    private static IPAddress[] Others(FaultCluster cluster) => [.. cluster.Silos.Take(2).Select(silo => silo.Machine.Address)];

    private static IPAddress[] OthersAndStore(FaultCluster cluster) => [.. Others(cluster), cluster.Storage.Machine.Address];

    private static Task Do(Action action)
    {
        action();
        return Task.CompletedTask;
    }
}
