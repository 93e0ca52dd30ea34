using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Testing;

/// <summary>Hands work to the test, unless a processor of the application takes it.</summary>
internal sealed class WorkRecorder(ChannelWriter<WorkDelivery> deliveries, IServiceProvider services) : IWorkProcessor
{
    public bool CanProcess(Rule rule) => !services.GetServices<IWorkProcessor>().Any(other => other is not WorkRecorder && other.CanProcess(rule));

    public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        deliveries.TryWrite(delivery);
        return new(WorkResult.Done);
    }
}
