using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Throttle.Grains.Membership;
using Throttle.Grains.Rules;
using Throttle.Grains.Storage;
using Throttle.Grains.Upkeep;

namespace Throttle.Grains.Hosting;

/// <summary>Keeps servers and own silos apart unless they read each other's records. A bucket may move to any silo at any time.</summary>
internal sealed class StorageCheck(IServiceProvider services, HostMembership hosts, SiloAgents agents, ILocalSiloDetails self, ServerStore? own = null)
{
    private const int MostAttempts = 4;

    private const string Advice =
        "Give own silos the servers' Redis and service id, with AddThrottleRedisStorage; see docs/orleans.md. "
        + "Or let the application be an Orleans client of the servers.";

    // Running servers write lost rules back within a second of a change of the members.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>Checks an own silo that joins servers, and the first server that joins own silos.</summary>
    /// <exception cref="OrleansConfigurationException">The silo must not join.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var others = hosts.ActiveHosts.Where(host => !host.Silo.Equals(self.SiloAddress)).ToList();
        var store = others.Select(host => host.Properties.GetValueOrDefault(ServerStore.Property)).FirstOrDefault(kind => kind is not null);
        if (others.Count == 0 || (store is null) == (own is null))
        {
            return;
        }

        var fault = (store is null ? null : FaultOfProvider(store)) ?? await FaultOfRulesAsync(cancellationToken).ConfigureAwait(false);
        if (fault is not null)
        {
            throw new OrleansConfigurationException($"This silo cannot share the records of its cluster: {fault}. {Advice}");
        }
    }

    /// <summary>Finds the faults that show even while the cluster has no record.</summary>
    private string? FaultOfProvider(string store)
    {
        if (store == ServerStore.Postgres)
        {
            return "the servers keep them in PostgreSQL, in tables that no provider of Orleans reads";
        }

        if (GrainStorage.IsInMemory(services))
        {
            return "the servers keep them in Redis, and this silo in memory";
        }

        var isPlainRedis = GrainStorage.Of(services).GetType().Name == "RedisGrainStorage";
        return isPlainRedis && !WritesBinary(RedisProvider.FindSerializer(services)!)
            ? "the servers store Orleans' binary format, and this silo stores JSON or another format"
            : null;

        static bool WritesBinary(IGrainStorageSerializer serializer) =>
            RecordChecksum.TryOpenUnverified(serializer.Serialize(new RulesRecord()), out _);
    }

    /// <summary>The rules are stored before any silo applies them, so the right store has at least their version.</summary>
    private async Task<string?> FaultOfRulesAsync(CancellationToken cancellationToken)
    {
        var version = (await agents.GetAsync(cancellationToken).ConfigureAwait(false)).Max(node => node.Version);
        var storage = services.GetRequiredService<SiloContext>().Storage;
        var record = new RecordStore<RulesRecord>(storage, RuleGrain.StateName, RecordNames.Rules.GrainId, static (_, _) => false);
        string? fault = null;
        for (var attempt = 0; version > 0 && attempt < MostAttempts; attempt++)
        {
            await Task.Delay(attempt == 0 ? TimeSpan.Zero : Pause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            try
            {
                if ((await record.ReadAsync().ConfigureAwait(false))?.Rules?.Version >= version)
                {
                    return null;
                }

                fault = "its storage does not have the cluster's rules, so it is another store, database or service id";
            }
            catch (Exception e)
            {
                fault = $"it cannot read the cluster's rules ({e.GetBaseException().GetType().Name})";
            }
        }

        return fault;
    }
}
