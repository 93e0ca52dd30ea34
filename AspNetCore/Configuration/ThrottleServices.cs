using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Hosting.Configuration;

namespace Throttle.AspNetCore.Configuration;

/// <summary>A throttle in the application's own process, with rules from its configuration.</summary>
public static class ThrottleServices
{
    /// <summary>
    /// Adds <see cref="IThrottle"/>, <see cref="IRules"/> and <see cref="IWorkQueues"/> with the rules of a section: <c>Rules</c>, a list with the fields
    /// of rule files, and the options <c>MaxBuckets</c> and <c>Unmatched</c>. When the configuration is reloaded, its rules come into force;
    /// faulty ones change nothing and are logged. The options are read once. Rules that other calls of <c>AddThrottle</c> give in code are added.
    /// </summary>
    /// <param name="services">The application's services. Its <see cref="TimeProvider"/> is used where there is one.</param>
    /// <param name="section">The section, such as <c>configuration.GetSection("Throttle")</c>; from files, environment or any other source.</param>
    /// <exception cref="InvalidRulesException">Something is wrong; every fault is listed with its configuration key, such as <c>Throttle:Rules:0:limit:capacity</c>.</exception>
    public static IServiceCollection AddThrottle(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(section);
        var (rules, options) = ThrottleConfiguration.Read(section);
        LocalEngine.Of(services).Add(section, rules, options);
        return services;
    }
}
