using Microsoft.Extensions.DependencyInjection;
using Throttle.Persistence.Redis;

namespace Throttle.Replicas;

/// <summary>The arguments of the last call of <c>AddThrottleRedis</c>.</summary>
/// <param name="Redis">The store; null if the call had no address.</param>
/// <param name="Services">The application's registrations.</param>
internal sealed record ReplicaSetup(RedisSource? Redis, IServiceCollection Services)
{
    /// <summary>Compares names, because loading the type would delay the start.</summary>
    public bool HasOrleans => Services.Any(service => service.ServiceType is { Name: "IClusterClient", Namespace: "Orleans" });
}
