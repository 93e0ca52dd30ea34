// snippet: shop mailer
using System.Text;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Shop;

internal sealed class Mailer : IWorkProcessor
{
    public bool CanProcess(Rule rule) => rule.Id == "mail";

    public ValueTask<WorkResult> ProcessAsync(WorkDelivery delivery, CancellationToken cancellationToken)
    {
        Console.WriteLine($"Mail to {delivery.Key}: {Encoding.UTF8.GetString(delivery.Work.Payload.Span)}");
        return new(WorkResult.Done); // Or WorkResult.Retry(reason), or WorkResult.Failed(reason).
    }
}
// end snippet
