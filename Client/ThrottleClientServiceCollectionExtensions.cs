using Throttle.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers a throttle whose buckets are in a cluster, without a <c>using</c> directive.</summary>
/// <remarks>The method is generic, so that a call is not ambiguous if a program also imports <see cref="ThrottleClientServices"/>.</remarks>
public static class ThrottleClientServiceCollectionExtensions
{
    /// <inheritdoc cref="ThrottleClientServices.AddThrottleClient"/>
    public static IServiceCollection AddThrottleClient<TServices>(this TServices services, Action<ThrottleClientOptions>? configure = null)
        where TServices : IServiceCollection => ThrottleClientServices.AddThrottleClient(services, configure);
}
