using Throttle.Core.Rules;

namespace Throttle.Core.Local;

/// <content>Erases the queues of a customer.</content>
public sealed partial class LocalWorkQueues
{
    /// <summary>Finds the customer's queues, and erases them unless this is a dry run. A delivery that has begun is not tried again.</summary>
    internal List<(string Owner, string Key)> Erase(CustomerKeys customer, bool isDryRun)
    {
        var found = _queues.Values.Where(queue => customer.MayHave(queue.Name.RuleId, queue.Name.Key)).ToList();
        foreach (var queue in found.Where(queue => !isDryRun && customer.Has(queue.Name.RuleId, queue.Name.Key)))
        {
            lock (queue.Lock)
            {
                queue.IsGone = true;
                queue.Stop();
                _queues.TryRemove(new(queue.Name, queue));
                Count(queue);
            }
        }

        return found.ConvertAll(queue => (queue.Name.RuleId, queue.Name.Key));
    }
}
