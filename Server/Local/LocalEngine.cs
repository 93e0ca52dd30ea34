using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Throttle.Core;
using Throttle.Core.Audit;
using Throttle.Core.Budgets;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Queues;
using Throttle.Server.Audit;
using Throttle.Server.Hosting;
using Throttle.Server.RuleFiles;

namespace Throttle.Server.Local;

/// <summary>Keeps buckets and rules in this process.</summary>
public sealed partial class LocalEngine : IEngine
{
    private static readonly Exception NoRoom = new InvalidOperationException("No bucket in memory is full, so none can be dropped.");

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
        WorkLog.AddTo(services);
        services.AddSingleton<INodeState>(state);
        services.AddSingleton(provider => RuleHistoryFile.Open(context.RuleFile, context.Clock, RulesLog(provider)))
            .AddSingleton<IRuleHistory>(provider => provider.GetRequiredService<RuleHistory>())
            .AddSingleton(provider => OverrideFile.Open(context.RuleFile, context.Clock, RulesLog(provider), isSaved => state.AreOverridesUnsaved = !isSaved))
            .AddSingleton<IAuditLog>(provider => new LocalAuditLog(context.RuleFile, RulesLog(provider)))
            .AddSingleton(provider => Create(provider, context))
            .AddSingleton<IThrottle>(provider => provider.GetRequiredService<LocalThrottle>())
            .AddSingleton<IBucketList>(provider => provider.GetRequiredService<LocalThrottle>())
            .AddSingleton(provider => provider.GetRequiredService<LocalThrottle>().Usage)
            .AddSingleton<INodes, LocalNodes>()
            .AddSingleton<IErasure, LocalErasure>()

            // There is no such service if the server does not remember decisions.
            .AddSingleton(provider => provider.GetRequiredService<LocalThrottle>().Recent!)
            .AddSingleton(provider => provider.GetRequiredService<LocalThrottle>().InlineLimits)
            .AddSingleton<IWorkQueues>(provider => new LocalWorkQueues(
                provider.GetRequiredService<LocalThrottle>(), provider.GetRequiredService<IWorkProcessor>())
            {
                OnFailure = provider.GetRequiredService<WorkLog>().Write,
            });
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

    private LocalThrottle Create(IServiceProvider services, EngineContext context)
    {
        var log = services.GetRequiredService<ILoggerFactory>().CreateLogger("Throttle.Buckets");
        LocalThrottle? throttle = null;
        var failures = new FailureLog((_, rule, _) => LogNoRoom(log, rule, throttle!.Buckets.Max), TimeProvider.System);
        var regionCounts = services.GetService<RegionCounts>();
        var rules = new LocalRules(
            context.FirstRules.Rules, services.GetRequiredService<RuleHistory>(), services.GetRequiredService<KeyOverrides>(), context.Clock);
        throttle = new LocalThrottle(rules, new LocalThrottleOptions
        {
            OnNoRoom = rule => failures.Tell(FailureReason.NoRoom, rule, NoRoom),
            TimeProvider = context.Clock,
            ChosenMaxBuckets = context.Options.MaxBuckets,
            MonitoredKeys = context.Options.TopKeys,
            Unmatched = context.Options.Unmatched,
            OnUnmatched = sentence => LogUnmatched(log, sentence),
            NodeName = regionCounts?.Region ?? "local",
            RegionCounts = regionCounts,
        });
        return throttle;
    }

    [LoggerMessage(1, LogLevel.Warning, BucketMemory.NoRoomWarning)]
    private static partial void LogNoRoom(ILogger log, string rule, long max);

    [LoggerMessage(2, LogLevel.Warning, "{Sentence}")]
    private static partial void LogUnmatched(ILogger log, string sentence);
}
