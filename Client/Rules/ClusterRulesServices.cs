using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Throttle.Core.Rules;

namespace Throttle.Client.Rules;

/// <summary>Registers the cluster's rules.</summary>
public static class ClusterRulesServices
{
    /// <summary>
    /// Registers one <see cref="ClusterRules"/>, which is also the <see cref="IRules"/> of the process, and its
    /// <see cref="ClusterRulesOptions"/>. The caller must start it. Calling this method again has no effect.
    /// </summary>
    public static IServiceCollection AddClusterRules(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<ClusterRulesOptions>();
        services.TryAddSingleton<ClusterFormat>();
        services.TryAddSingleton<RuleGate>();
        services.TryAddSingleton<CallRejections>();

        // Polls use real time, whatever clock the buckets have, because they wait for other machines.
        services.TryAddSingleton(provider => new ClusterRules(
            provider.GetRequiredService<IGrainFactory>(),
            provider.GetRequiredService<IOptions<ClusterRulesOptions>>().Value,
            provider.GetRequiredKeyedService<TimeProvider>(TimeProviderNames.Messaging),
            provider.GetRequiredService<ILogger<ClusterRules>>())
        {
            Gate = provider.GetRequiredService<RuleGate>(),
            Replica = provider.GetService<ReplicaState>(),
        });
        services.TryAddSingleton<IRules>(provider => provider.GetRequiredService<ClusterRules>());
        return services;
    }
}
