using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Gives a silo with <c>AddThrottleGrains</c> its rules from the application's configuration.</summary>
public static class ThrottleSiloRulesExtensions
{
    /// <summary>
    /// Makes a section the source of the cluster's rules. The silo puts them in force when it starts, and when a reload changes them. That replaces
    /// all other rules, but no overrides. A faulty reload changes nothing, and is logged.
    /// </summary>
    /// <param name="services">The silo's services.</param>
    /// <param name="section">
    /// A section with <c>Rules</c>, a list with the fields of rule files. It may have <c>MaxBuckets</c> and <c>Unmatched</c>, which are read once.
    /// </param>
    /// <exception cref="InvalidRulesException">Something is wrong; every fault is listed with its configuration key.</exception>
    public static IServiceCollection AddThrottleSiloRules(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(section);
        var (rules, options) = ThrottleConfiguration.Read(section);
        if (section[nameof(LocalThrottleOptions.MaxBuckets)] is { Length: > 0 })
        {
            services.Configure<BucketGrainOptions>(grains => grains.MaxBuckets = options.MaxBuckets);
        }

        if (section[nameof(LocalThrottleOptions.Unmatched)] is { Length: > 0 })
        {
            services.Configure<ThrottleClientOptions>(client => client.Unmatched = options.Unmatched);
        }

        return StartChecks.AddSiloRules(
            services, nameof(AddThrottleSiloRules), provider => new ConfiguredRules(section, rules, provider.GetRequiredService<ILogger<ConfiguredRules>>()));
    }
}
