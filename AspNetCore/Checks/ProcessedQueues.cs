using Microsoft.Extensions.DependencyInjection;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;

namespace Throttle.AspNetCore.Checks;

/// <summary>Finds the queues for work that ordinary requests join, too. Without <c>deliver</c>, only a processor shows that use.</summary>
internal static class ProcessedQueues
{
    /// <summary>Returns a sentence for each such queue.</summary>
    public static List<string> Find(RuleSet rules, IServiceProvider services)
    {
        var queues = rules.Rules.Where(rule => rule is { Limit: QueueSpec, Mode: not RuleMode.Off }).ToList();
        var open = queues.FindAll(rule => rule is { Deliver: null, OnlyByName: false, Match.Count: 0, InsteadOf.Count: 0 });
        if (open.Count == 0)
        {
            return [];
        }

        var scope = services.CreateAsyncScope();
        try
        {
            // A processor that takes any rule says nothing about one of several.
            var processors = scope.ServiceProvider.GetServices<IWorkProcessor>().ToList();
            processors.RemoveAll(processor => queues.Count > 1 && queues.TrueForAll(processor.CanProcess));
            return [.. open.Where(queue => processors.Exists(processor => processor.CanProcess(queue))).Select(WarningOf)];
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The first delivery reports a processor that cannot be made.
            return [];
        }
        finally
        {
            _ = scope.DisposeAsync().AsTask();
        }
    }

    private static string WarningOf(Rule queue) =>
        $"The queue '{queue.Id}' has a processor, and it also limits ordinary requests, which are refused while work waits. "
        + "Make it only-by-name, or give it a match";
}
