using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Throttle.Replicas;

/// <summary>Lets the replica join once the host has started, and leave once its requests and services have ended.</summary>
internal sealed partial class ReplicaLifetime(
    IServiceProvider services, ReplicaSetup setup, SharedEngine engine, IOptions<ThrottleRedisOptions> options, ILogger<Replica> log)
    : IHostedLifecycleService
{
    private const string OwnOrleans =
        "AddThrottleRedis runs a silo of its own, but this application has Orleans already. In a silo, call UseThrottleRedisClustering, "
        + "AddThrottleRedisStorage, AddThrottleSiloRules and AddThrottleClient in the place of AddThrottleRedis and AddThrottle. "
        + "In an Orleans client, call AddThrottleClient, or AddThrottleRemote for a Throttle server.";

    private Replica? _replica;

    /// <summary>The replica's silo; null if it is alone, or is not in use.</summary>
    public JoinedSilo? Silo => _replica?.Silo;

    /// <summary>A build starts the host to write its OpenAPI document. Such a process is no replica, and must not declare its rules.</summary>
    private static bool IsOfBuild => Assembly.GetEntryAssembly()?.GetName().Name == "GetDocument.Insider";

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        if (!options.Value.IsEnabled)
        {
            return Task.CompletedTask;
        }

        if (setup.HasOrleans)
        {
            throw new InvalidOperationException(OwnOrleans);
        }

        if (engine.IsInUse)
        {
            _replica = services.GetRequiredService<Replica>();
            services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(_replica.BeginStop);
        }
        else
        {
            LogUnused(log);
        }

        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (!IsOfBuild)
        {
            _replica?.Start();
        }

        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        _replica?.BeginStop();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The silo has a time-out of its own, because a cancelled stop would lose its counts.</summary>
    public Task StoppedAsync(CancellationToken cancellationToken) => _replica?.StopAsync() ?? Task.CompletedTask;

    [LoggerMessage(20, LogLevel.Warning, "AddThrottleRedis shares nothing; it needs the throttle of AddThrottle or AddThrottleRuleFile.")]
    private static partial void LogUnused(ILogger log);
}
