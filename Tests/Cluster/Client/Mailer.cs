using System.Text;
using Microsoft.Extensions.Logging;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.Tests.Cluster.Client;

internal sealed class Mailer(ILogger<Mailer> log) : IWorkProcessor
{
    public bool CanProcess(Rule rule) => rule.Id == "mail";

    public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        log.LogInformation("Mail to {Key}: {Text}", delivery.Key, Encoding.UTF8.GetString(delivery.Work.Payload.Span));
        return new(WorkResult.Done); // Or WorkResult.Retry(reason), WorkResult.Failed(reason), or an exception.
    }
}
