using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core.Audit;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Engines;
using Throttle.Server.Audit;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Local;

/// <summary>Keeps buckets and rules in this process.</summary>
public sealed class LocalEngine : IEngine
{
    /// <inheritdoc/>
    public bool WatchesRules => true;

    /// <summary>True: a decision in this process takes less time than a change of threads.</summary>
    public bool UsesSocketThreads => true;

    /// <inheritdoc/>
    public Task AddToAsync(WebApplicationBuilder builder, EngineContext context, CancellationToken cancellationToken)
    {
        var services = builder.Services;
        if (services.Any(service => service.ServiceType == typeof(IPeerExchange)))
        {
            services.AddSingleton(provider => new RegionCounts(provider.GetRequiredService<IPeerExchange>().Region, NewIncarnation()))
                .AddSingleton<IRegionInbox>(provider => provider.GetRequiredService<RegionCounts>())
                .AddHostedService<RegionLifetime>();
        }

        var state = new LocalState();
        services.AddSingleton<INodeState>(state);
        services.AddSingleton(provider => RuleHistoryFile.Open(context.RuleFile, context.Clock, RulesLog(provider)))
            .AddSingleton<IRuleHistory>(provider => provider.GetRequiredService<RuleHistory>())
            .AddSingleton(provider => OverrideFile.Open(context.RuleFile, context.Clock, RulesLog(provider), isSaved => state.AreOverridesUnsaved = !isSaved))
            .AddSingleton<IAuditLog>(provider => new LocalAuditLog(context.RuleFile, RulesLog(provider)))
            .AddSingleton<INodes, LocalNodes>()
            .AddSingleton<IErasure, LocalErasure>();
        LocalEngineServices.Add(
            services, nameof(LocalEngine), provider => CreateRules(provider, context), provider => OptionsOf(provider, context));
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public IRules RulesOf(IServiceProvider services) => services.GetRequiredService<LocalThrottle>().Rules;

    /// <inheritdoc/>
    public void Describe(Banner banner)
    {
        if (RuleText.ForgottenAtRestart(banner.Rules) is { } warning)
        {
            banner.Say(warning);
        }
    }

    /// <summary>Returns a number that differs for each run. Every JSON reader keeps it exact.</summary>
    private static long NewIncarnation() =>
        1 + (BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & (Limits.MaxPermits - 1));

    private static ILogger RulesLog(IServiceProvider services) => services.GetRequiredService<ILoggerFactory>().CreateLogger("Throttle.Rules");

    private static LocalRules CreateRules(IServiceProvider services, EngineContext context) => new(
        context.FirstRules.Rules,
        services.GetRequiredService<RuleHistory>(),
        services.GetRequiredService<KeyOverrides>(),
        context.Clock);

    private static LocalThrottleOptions OptionsOf(IServiceProvider services, EngineContext context) => new()
    {
        TimeProvider = context.Clock,
        ChosenMaxBuckets = context.Options.MaxBuckets,
        MonitoredKeys = context.Options.TopKeys,
        Unmatched = context.Options.Unmatched,
        NodeName = services.GetService<RegionCounts>()?.Region ?? "local",
    };
}
