using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;
using Throttle.Grains.MemberTables;
using Throttle.Hosting.Checks;
using Throttle.Persistence.Redis;

namespace Orleans.Hosting;

/// <summary>Keeps a silo's membership table in Redis, and repairs it when Redis has lost it or lists silos that have crashed.</summary>
/// <remarks>
/// Each method takes the place of <c>UseRedisClustering</c>, and uses its table under the default key. So silos and clients with either
/// call form one cluster. It also calls <c>AddThrottleGrains</c>.
/// </remarks>
public static class ThrottleRedisClusteringExtensions
{
    /// <summary>Keeps the membership table in Redis, through a connection of its own.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="connection">A connection string of StackExchange.Redis, or a <c>redis://</c> or <c>rediss://</c> URL.</param>
    /// <exception cref="ArgumentException">The text is neither.</exception>
    public static ISiloBuilder UseThrottleRedisClustering(this ISiloBuilder silo, string connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return Use(silo, new RedisSource(connection, nameof(UseThrottleRedisClustering)).CreateLink);
    }

    /// <summary>Keeps the membership table in the default database of the application's multiplexer.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="multiplexer">The multiplexer. Close it only after the silo has stopped.</param>
    public static ISiloBuilder UseThrottleRedisClustering(this ISiloBuilder silo, IConnectionMultiplexer multiplexer)
    {
        ArgumentNullException.ThrowIfNull(multiplexer);
        return silo.UseThrottleRedisClustering(_ => multiplexer);
    }

    /// <summary>Keeps the membership table in the default database of a multiplexer from the application's services.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="getMultiplexer">Called once, at the start. Throttle does not close the multiplexer.</param>
    public static ISiloBuilder UseThrottleRedisClustering(
        this ISiloBuilder silo, Func<IServiceProvider, IConnectionMultiplexer> getMultiplexer)
    {
        ArgumentNullException.ThrowIfNull(getMultiplexer);
        return Use(silo, new RedisSource(getMultiplexer).CreateLink);
    }

    internal static ISiloBuilder Use(ISiloBuilder silo, Func<IServiceProvider, LazyRedisLink> createLink)
    {
        ArgumentNullException.ThrowIfNull(silo);
        silo.Services.AddSingleton<IMemberStore>(services => new RedisMemberStore(createLink(services)));
        RestoringMembershipTable.AddTo(silo.Services, JoinSettings.OfOrleans);
        StartChecks.Warn(
            silo.Services,
            $"{nameof(UseThrottleRedisClustering)} has no effect, because a later call chooses other clustering; remove that call.",
            services => services.GetService<IMembershipTable>() is not RestoringMembershipTable);
        return silo.AddThrottleGrains();
    }
}
