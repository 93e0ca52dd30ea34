using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Local;
using Throttle.Core.Queues;
using Throttle.Core.Regions;
using Throttle.Core.Rules;
using Throttle.Core.Usage;
using Throttle.Hosting.Engines;

namespace Throttle.Replicas;

/// <summary>Gives an application the services of its <see cref="Replica"/> in the place of the in-process ones.</summary>
internal sealed class SharedEngine(IServiceProvider services, IOptions<ThrottleRedisOptions> options) : ISharedEngine, IHealthWarning
{
    public bool IsEnabled => options.Value.IsEnabled && services.GetKeyedService<IRules>(ISharedEngine.DeclaredKey) is not null;

    /// <summary>Whether the replica answers the application's requests. A fake or another engine may have replaced it.</summary>
    public bool IsInUse => IsEnabled && EngineInUse.FindRegistered(services) is ReplicaThrottle;

    public string? Warning => IsInUse ? Replica.Warning : null;

    public string? Fault => IsInUse && Replica.Problem is { IsFault: true } problem ? problem.Health : null;

    private Replica Replica => field ??= services.GetRequiredService<Replica>();

    public object? Find(Type service) => service switch
    {
        _ when service == typeof(IThrottle) => EngineInUse.Record(services, new ReplicaThrottle(Replica)),
        _ when service == typeof(IRules) => Replica.Rules,
        _ when service == typeof(IWorkQueues) => new ReplicaQueues(Replica),
        _ when service == typeof(IInlineLimits) => new ReplicaInlineLimits(Replica),
        _ when service == typeof(IRecentDecisions) => Replica.MonitoredKeys > 0 ? new ReplicaDecisions(Replica) : null,
        _ when service == typeof(IRegionInbox) => services.GetService<IPeerExchange>() is { } peers ? new ReplicaInbox(Replica, peers) : null,
        _ when service == typeof(LocalThrottle) => null,
        _ => new ReplicaReports(Replica),
    };
}
