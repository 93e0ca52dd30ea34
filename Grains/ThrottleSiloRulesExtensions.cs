using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Throttle.Client;
using Throttle.Core.Local;
using Throttle.Core.Rules;
using Throttle.Grains;
using Throttle.Hosting.Checks;
using Throttle.Hosting.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Declares the rules of a silo with <c>AddThrottleGrains</c>, so that they follow deployments.</summary>
/// <remarks>
/// A declared rule exists while a silo that declares it runs. Where declarations differ, the one that the cluster first saw most recently
/// wins. Each change of the result replaces all other rules, but no overrides.
/// </remarks>
public static class ThrottleSiloRulesExtensions
{
    /// <summary>Declares rules in code. An edit, such as one in the console, lasts until a deployment changes the rules.</summary>
    /// <param name="services">The silo's services.</param>
    /// <param name="rules">One or more rules; see <see cref="LimitBy"/>.</param>
    /// <exception cref="ArgumentException">There is no rule, so nothing would be limited.</exception>
    /// <exception cref="InvalidRulesException">The rules are invalid; every fault is listed.</exception>
    public static IServiceCollection AddThrottleSiloRules(this IServiceCollection services, params IReadOnlyList<Rule> rules)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(rules);
        if (rules.Count == 0)
        {
            throw new ArgumentException("There are no rules; pass at least one, or a configuration section.", nameof(rules));
        }

        var declared = new LocalRules(rules);
        services.Configure<BucketGrainOptions>(grains => grains.UndoesEditsAtStart = false);
        return StartChecks.AddSiloRules(services, nameof(AddThrottleSiloRules), _ => declared);
    }

    /// <summary>
    /// Declares the rules of a section, and follows its reloads. A faulty reload changes nothing, and is logged. The start of a silo with
    /// the winning declaration also undoes other edits.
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
