using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Client;
using Throttle.Core.Queues;
using Throttle.Hosting.Queues;

namespace Throttle.Grains.Queues;

/// <summary>The services that all queues of a silo share.</summary>
internal sealed class QueueContext(IServiceProvider services, SiloContext silo, QueueMemory memory, WorkLog log, QueueClaimWatch claim)
{
    public WorkAttempt Attempt { get; } = CreateAttempt(services, silo);

    public QueueMemory Memory => memory;

    public WorkLog Log => log;

    public QueueClaimWatch Claim => claim;

    public LeftQueues Left => field ??= services.GetRequiredService<LeftQueues>();

    public ParkedQueues Parked => field ??= services.GetRequiredService<ParkedQueues>();

    private static WorkAttempt CreateAttempt(IServiceProvider services, SiloContext silo)
    {
        var seed = silo.Options.JitterSeed ?? RandomNumberGenerator.GetInt32(int.MaxValue);
        var application = services.GetService<ReplicaState>()?.Application ?? services;
        return new(HostedWork.ProcessorsOf(application), silo.Time, seed)
        {
            Gate = new(services.GetRequiredService<ClusterThrottle>, silo.Rules, silo.Time, silo.Clock, seed),
        };
    }
}
