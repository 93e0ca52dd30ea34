using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Persistence;
using Orleans.Serialization;
using StackExchange.Redis;
using Throttle.Grains;
using Throttle.Grains.Rules;
using Throttle.Grains.Storage;
using Throttle.Grains.Stores;
using Throttle.Grains.Upkeep;
using Throttle.Persistence.Redis;

namespace Orleans.Hosting;

/// <summary>Stores Throttle's grains with Orleans' Redis provider, and adds expiry, lists and erasure of their records.</summary>
/// <remarks>
/// Each method takes the place of <c>AddRedisGrainStorage("throttle", …)</c>, and opens its records. Records of other grains are never
/// changed. It also calls <c>AddThrottleGrains</c>. Of several calls, the last one counts.
/// </remarks>
public static class ThrottleRedisStorageExtensions
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Stores Throttle's grains in Redis, through a connection of their own.</summary>
    /// <param name="silo">The silo. Its start waits up to 30 s for Redis.</param>
    /// <param name="connection">A connection string of StackExchange.Redis, or a <c>redis://</c> or <c>rediss://</c> URL.</param>
    /// <exception cref="ArgumentException">The text is neither.</exception>
    public static ISiloBuilder AddThrottleRedisStorage(this ISiloBuilder silo, string connection)
    {
        ArgumentNullException.ThrowIfNull(connection);
        return Add(silo, new RedisSource(connection, nameof(AddThrottleRedisStorage)).CreateLink);
    }

    /// <summary>Stores Throttle's grains in the default database of the application's multiplexer.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="multiplexer">The multiplexer. Close it only after the silo has stopped.</param>
    public static ISiloBuilder AddThrottleRedisStorage(this ISiloBuilder silo, IConnectionMultiplexer multiplexer)
    {
        ArgumentNullException.ThrowIfNull(multiplexer);
        return silo.AddThrottleRedisStorage(_ => multiplexer);
    }

    /// <summary>Stores Throttle's grains in the default database of a multiplexer from the application's services.</summary>
    /// <param name="silo">The silo.</param>
    /// <param name="getMultiplexer">Called once, at the start. Throttle does not close the multiplexer.</param>
    public static ISiloBuilder AddThrottleRedisStorage(
        this ISiloBuilder silo, Func<IServiceProvider, IConnectionMultiplexer> getMultiplexer)
    {
        ArgumentNullException.ThrowIfNull(getMultiplexer);
        return Add(silo, new RedisSource(getMultiplexer).CreateLink);
    }

    internal static ISiloBuilder Add(ISiloBuilder silo, Func<IServiceProvider, LazyRedisLink> createLink)
    {
        ArgumentNullException.ThrowIfNull(silo);
        if (!silo.Services.Any(service => service.ServiceType == typeof(ProviderRecords)))
        {
            silo.Services.AddStore(Describe);
            silo.Services.AddSingleton(
                services => new RecordCodec(services.GetRequiredService<Serializer>(), RedisProvider.FindSerializer(services)));
        }

        silo.Services.AddSingleton(services => new ProviderRecords(services, createLink(services)));
        return silo.AddThrottleGrains();
    }

    private static StoreSetup Describe(IServiceProvider services)
    {
        if (services.GetRequiredService<IOptionsMonitor<RedisStorageOptions>>().Get(ThrottleProviders.Storage).GetStorageKey is not null)
        {
            throw new OrleansConfigurationException(
                "The Redis provider 'throttle' has its own GetStorageKey, so AddThrottleRedisStorage would not find its records. "
                + "Keep AddRedisGrainStorage alone, or rename the keys to the provider's default and remove that option.");
        }

        var records = services.GetRequiredService<ProviderRecords>();
        var codec = services.GetRequiredService<RecordCodec>();
        return new(records, records.Address.ToString(), StartTimeout, FindFaultAsync);

        async Task<string?> FindFaultAsync(RawRecord? rules, CancellationToken cancellationToken) =>
            ChooseFormat(codec, rules) ?? await records.CheckRightsAsync().ConfigureAwait(false);
    }

    /// <returns>A fault that ends the start, or null.</returns>
    private static string? ChooseFormat(RecordCodec codec, RawRecord? rules)
    {
        codec.UseFormatOf(rules);
        if (rules is null || RecordChecksum.StartsBinary(rules.Value) || codec.Read(rules) is RulesRecord { Rules: not null })
        {
            return null;
        }

        return "This silo's serializer cannot read the stored rules. If another GrainStorageSerializer has written them, keep your call of "
            + "AddRedisGrainStorage(\"throttle\", …) beside AddThrottleRedisStorage. Otherwise restore a backup with 'throttle import'.";
    }
}
