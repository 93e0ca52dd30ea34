using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using StackExchange.Redis;

namespace Throttle.Persistence.Redis;

/// <summary>The Redis that an application has named, by its address or by a multiplexer.</summary>
internal sealed class RedisSource
{
    private readonly RedisAddress? _address;
    private readonly Func<IServiceProvider, IConnectionMultiplexer>? _getMultiplexer;

    public RedisSource(Func<IServiceProvider, IConnectionMultiplexer> getMultiplexer) => _getMultiplexer = getMultiplexer;

    /// <param name="connection">A connection string or a URL.</param>
    /// <param name="method">The method that the application has called.</param>
    /// <exception cref="ArgumentException">The text is neither.</exception>
    public RedisSource(string connection, string method)
    {
        try
        {
            _address = RedisAddress.Parse(connection);
        }
        catch (FormatException e)
        {
            throw new ArgumentException($"The connection of {method} {e.Message}", nameof(connection));
        }
    }

    /// <summary>Creates the link of a silo.</summary>
    public LazyRedisLink CreateLink(IServiceProvider silo) =>
        CreateLink(silo, silo.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId);

    public LazyRedisLink CreateLink(IServiceProvider services, string serviceId)
    {
        var multiplexer = _getMultiplexer?.Invoke(services);
        var address = _address ?? RedisAddress.Of(multiplexer!);
        return new(address, multiplexer, serviceId, services.GetRequiredService<ILogger<ProviderRecords>>());
    }
}
