using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Throttle.Core.Engine;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Queues;

namespace Throttle.Hosting.Engines;

/// <summary>Wires the in-process engine, for applications and for the server.</summary>
internal static class LocalEngineServices
{
    /// <summary>
    /// Registers the engine with its logs, health, queues and reports. A throttle that was registered before stays,
    /// and gets the queues and reports if it is a <see cref="LocalThrottle"/>.
    /// </summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="method">The name of the method that the application has called, for warnings.</param>
    /// <param name="rulesOf">Returns the rules.</param>
    /// <param name="optionsOf">Returns the options. The host fills in those that have their defaults.</param>
    public static void Add(
        IServiceCollection services,
        string method,
        Func<IServiceProvider, IRules> rulesOf,
        Func<IServiceProvider, LocalThrottleOptions> optionsOf)
    {
        // The key keeps the engine apart from a LocalThrottle that the application registers for another purpose.
        var key = new object();
        if (EngineChoice.TryAddLocalThrottle(services, method, EngineOf))
        {
            services.AddKeyedSingleton(key, (provider, _) => Create(provider, rulesOf(provider), optionsOf(provider)));
            services.AddKeyedSingleton(ISharedEngine.DeclaredKey, (provider, _) => optionsOf(provider));
            services.AddSingleton(provider => CreateWarnings(provider, optionsOf(provider)));
            services.AddSingleton<IHealthWarning>(provider => provider.GetRequiredService<BucketWarnings>());
            EngineChoice.TryAddLocal(services, EngineOf);
        }

        EngineChoice.TryAddLocal<IWorkQueues>(services, CreateQueues);
        AddPart(services, engine => engine.InlineLimits);
        AddPart<IBucketList>(services, engine => new BucketList(engine));
        AddPart(services, engine => engine.Usage);
        AddPart(services, engine => engine.Recent);
        WorkLog.AddTo(services);
        RuleWarningLog.AddTo(services);

        LocalThrottle EngineOf(IServiceProvider provider) => provider.GetRequiredKeyedService<LocalThrottle>(key);
    }

    private static void AddPart<TService>(IServiceCollection services, Func<LocalThrottle, TService?> partOf)
        where TService : class
    {
        EngineChoice.TryAddLocal(services, provider =>
        {
            var engine = EngineInUse.Find<LocalThrottle>(provider);
            return engine is null ? null : partOf(engine);
        });
    }

    private static LocalThrottle Create(IServiceProvider provider, IRules rules, LocalThrottleOptions options)
    {
        var warnings = provider.GetRequiredService<BucketWarnings>();
        LocalThrottle? engine = null;
        engine = new(rules, options with
        {
            TimeProvider = ClockOf(provider, options),
            RegionCounts = options.RegionCounts ?? provider.GetService<RegionCounts>(),
            MonitoredKeys = MonitorDemand.KeysOf(provider, options.MonitoredKeys),
            OnUnmatched = options.OnUnmatched ?? warnings.LogUnmatched,
            OnNoRoom = rule =>
            {
                warnings.ReportNoRoom(rule, engine?.Buckets.Max ?? options.MaxBuckets);
                options.OnNoRoom?.Invoke(rule);
            },
        });
        warnings.Clock = engine.Buckets.Clock;
        return EngineInUse.Record(provider, engine);
    }

    private static BucketWarnings CreateWarnings(IServiceProvider provider, LocalThrottleOptions options)
    {
        var logs = provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
        return new(logs.CreateLogger("Throttle.Buckets"), ClockOf(provider, options));
    }

    private static LocalWorkQueues CreateQueues(IServiceProvider provider)
    {
        var engine = EngineInUse.Find<LocalThrottle>(provider) ?? throw new InvalidOperationException(
            "IWorkQueues needs the throttle of AddThrottle or AddThrottleClient, but another IThrottle is registered.");
        var log = provider.GetRequiredService<WorkLog>();
        return new(engine, HostedWork.ProcessorsOf(provider)) { OnFailure = log.Write, OnSlow = log.WriteSlow };
    }

    private static TimeProvider ClockOf(IServiceProvider provider, LocalThrottleOptions options)
    {
        if (options.TimeProvider != TimeProvider.System)
        {
            return options.TimeProvider;
        }

        return provider.GetService<TimeProvider>() ?? TimeProvider.System;
    }

    /// <summary>A container disposes the results of its factories, but the engine may belong to the application.</summary>
    private sealed class BucketList(IBucketList engine) : IBucketList
    {
        public ValueTask<BucketPage?> ListAsync(
            string ruleId, string? after, int limit, CancellationToken cancellationToken = default) =>
            engine.ListAsync(ruleId, after, limit, cancellationToken);

        ValueTask<BucketPage?> IBucketList.ListRestingAsync(
            string bucketsId, string? after, int limit, CancellationToken cancellationToken) =>
            engine.ListRestingAsync(bucketsId, after, limit, cancellationToken);
    }
}
