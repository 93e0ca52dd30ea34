using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Throttle.AspNetCore.Queues;
using Throttle.Core.Queues;

namespace Throttle.Grains.Queues;

/// <summary>The services that all queues of a silo share.</summary>
internal sealed class QueueContext(IServiceProvider services, SiloContext silo, QueueMemory memory, WorkLog log)
{
    public WorkAttempt Attempt { get; } =
        new(HostedWork.ProcessorsOf(services), silo.Time, silo.Options.JitterSeed ?? RandomNumberGenerator.GetInt32(int.MaxValue));

    public QueueMemory Memory => memory;

    public WorkLog Log => log;

    public LeftQueues Left => field ??= services.GetRequiredService<LeftQueues>();

    public ParkedQueues Parked => field ??= services.GetRequiredService<ParkedQueues>();
}
