using Throttle.Remote;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers a throttle whose buckets are in a server, without a <c>using</c> directive.</summary>
/// <remarks>The method is generic, so that a call is not ambiguous if a program also imports <see cref="ThrottleRemoteServices"/>.</remarks>
public static class ThrottleRemoteServiceCollectionExtensions
{
    /// <inheritdoc cref="ThrottleRemoteServices.AddThrottleRemote"/>
    public static IServiceCollection AddThrottleRemote<TServices>(this TServices services, string address = "throttle", Action<RemoteThrottleOptions>? configure = null)
        where TServices : IServiceCollection => ThrottleRemoteServices.AddThrottleRemote(services, address, configure);
}
