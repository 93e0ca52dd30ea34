using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Hosting.Engines;

namespace Throttle.Remote;

/// <summary>Registers a throttle whose buckets are in a server.</summary>
public static class ThrottleRemoteServices
{
    /// <summary>
    /// Registers a <see cref="RemoteThrottle"/> as <see cref="IThrottle"/>, which connects when the host starts. It replaces the throttle of
    /// <c>AddThrottle</c>. Any other one that was registered before stays.
    /// </summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="address">
    /// The server's address for gRPC, such as <c>http://127.0.0.1:8081</c>; any other connection string of <see cref="RemoteThrottle.Create"/>; or the
    /// name of one in the configuration, such as <c>throttle</c> for <c>ConnectionStrings:throttle</c>.
    /// </param>
    /// <param name="configure">Changes the options; null for the defaults.</param>
    /// <exception cref="ArgumentException">An address is not a URL with http or https, or an option is out of range.</exception>
    /// <exception cref="InvalidOperationException">At start: the configuration lacks the name, or the address is the server's HTTP port.</exception>
    public static IServiceCollection AddThrottleRemote(this IServiceCollection services, string address, Action<RemoteThrottleOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = new RemoteThrottleOptions();
        configure?.Invoke(options);
        options.Check();
        var given = ConnectionString.IsName(address) ? null : ConnectionString.Parse(address);
        return EngineChoice.TryAddShared(services, nameof(AddThrottleRemote), Create)
            ? services.AddHostedService(provider => new RemoteStart(provider, options.Timeout))
            : services;

        IThrottle Create(IServiceProvider provider) => new RemoteThrottle(options, given ?? Find(provider, address), provider.GetService<ILoggerFactory>());
    }

    private static ConnectionString Find(IServiceProvider services, string name) => services.GetService<IConfiguration>()?.GetConnectionString(name) is { Length: > 0 } text
        ? ConnectionString.Parse(text)
        : throw new InvalidOperationException($"The configuration lacks ConnectionStrings:{name}; set it to a URL such as http://127.0.0.1:8081.");
}
