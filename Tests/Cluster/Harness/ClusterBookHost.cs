using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Rules;
using Throttle.Testing.Book;

namespace Throttle.Tests.Cluster.Harness;

/// <summary>Runs sequences of the account book on real silos.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="restarts">The number of restarts that happen. Later ones are left out, because a real silo starts slowly.</param>
internal sealed class ClusterBookHost(ThrottleCluster cluster, int restarts) : IBookHost
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);
    private int _writes;
    private bool _isRestarting;

    public int Restarts { get; private set; }

    public DateTimeOffset Now => cluster.Time.GetUtcNow();

    /// <summary>Runs a sequence. The clock creeps meanwhile, because the engine pauses between its attempts.</summary>
    public async Task<string?> RunAsync(BookSequence sequence)
    {
        var running = sequence.RunAsync(this);
        await Eventually.IsTrueAsync(
            () =>
            {
                cluster.Time.Advance(Volatile.Read(ref _isRestarting) || !cluster.Calls.IsQuiet ? TimeSpan.Zero : Tick);
                return running.IsCompleted;
            },
            "the sequence ends");
        return await running;
    }

    public (IThrottle Throttle, IRules Rules, TimeProvider Clock) ProcessOf(int caller) =>
        (caller == 0 ? cluster.Throttle : cluster.ThrottleOf(cluster.Silos[caller % cluster.Silos.Count]), cluster.Rules, cluster.Time);

    public async Task EditAsync(Func<IRules, Task> edit)
    {
        await edit(cluster.Rules);
        await cluster.EveryoneHasAsync(cluster.Rules.Current.Version);
        await Eventually.IsTrueAsync(
            () => cluster.Silos.All(silo => OverridesOf(ThrottleCluster.RulesOf(silo)).SetEquals(OverridesOf(cluster.Rules))), "every silo has the overrides");
    }

    public Task EraseAsync(string key) => EditAsync(rules => cluster.Silos[0].ServiceProvider.GetRequiredService<IErasure>().EraseAsync(
        new(rules.Current, key, null), [.. rules.Overrides.All().Where(each => each.Key == key)], isDryRun: false, CancellationToken.None));

    public async Task PassAsync(TimeSpan time)
    {
        // In parts, since background work sets one timer after another. The call gives that work its turn on every silo.
        const int Parts = 8;
        for (var part = 0; part < Parts; part++)
        {
            cluster.Time.Advance(time / Parts);
            await cluster.Client.GetGrain<IManagementGrain>(0).GetTotalActivationCount();
            await Eventually.IsTrueAsync(() => cluster.Calls.IsQuiet && cluster.Storage.UnderWay == 0, "no call and no write is under way");
        }
    }

    public async Task<bool> RestartAsync(int server, bool isCrash)
    {
        if (Restarts == restarts)
        {
            return false;
        }

        Restarts++;
        Volatile.Write(ref _isRestarting, true);
        var silo = cluster.Silos[server % cluster.Silos.Count];
        await (isCrash ? cluster.KillAsync(silo) : cluster.Host.StopSiloAsync(silo));
        await cluster.Host.StartAdditionalSiloAsync();
        Volatile.Write(ref _isRestarting, false);
        await EditAsync(_ => Task.CompletedTask);
        return isCrash;
    }

    public bool Begin(Trouble trouble)
    {
        StorageFault[] faults = trouble switch
        {
            Trouble.WritesFail => [StorageFault.FailsBefore],
            Trouble.WritesUnconfirmed => [StorageFault.FailsAfter],
            Trouble.WritesFlaky => [StorageFault.FailsBefore, StorageFault.None, StorageFault.FailsAfter],
            _ => [],
        };
        cluster.Storage.Break((operation, _) =>
            operation == StorageOperation.Read || faults is [] ? StorageFault.None : faults[Interlocked.Increment(ref _writes) % faults.Length]);
        return faults is not [];
    }

    public Task MendAsync()
    {
        cluster.Storage.Break(null);
        return Task.CompletedTask;
    }

    private HashSet<KeyOverride> OverridesOf(IRules rules) => [.. rules.Overrides.All().Where(each => each.IsInForce(Now.UtcTicks))];
}
