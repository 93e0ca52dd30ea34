using System.ComponentModel;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>Makes attempts to do queued work, with the processors of this process.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkAttempt(IEnumerable<IWorkProcessor> processors, TimeProvider time, int seed)
{
    private readonly IWorkProcessor[] _processors = [.. processors];
    private readonly Backoff _backoff = new(seed);

    /// <summary>Whether any processor does the work of a rule.</summary>
    public bool CanProcess(Rule rule) => Array.Exists(_processors, processor => processor.CanProcess(rule));

    /// <summary>Makes one attempt. It does not throw.</summary>
    /// <returns>The result, or null when the process is stopping, which does not count as a failure of the work.</returns>
    public async ValueTask<WorkResult?> MakeAsync(Rule rule, string key, WorkItem item, CancellationToken stopping)
    {
        try
        {
            var processor = Array.Find(_processors, processor => processor.CanProcess(rule)) ?? throw WorkQueueException.NoProcessor(rule.Id);
            using var place = await processor.EnterAsync(rule, stopping).ConfigureAwait(false);
            return await MakeAsync(processor, rule, key, item, stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception e)
        {
            return WorkResult.Retry($"{e.GetType().Name}: {e.Message}");
        }
    }

    private async ValueTask<WorkResult> MakeAsync(IWorkProcessor processor, Rule rule, string key, WorkItem item, CancellationToken stopping)
    {
        var timeout = (rule.Deliver ?? Delivery.Default).TimeoutTicks;
        using var patience = new CancellationTokenSource(Ticks.ToTimeSpan(timeout), time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stopping);
        try
        {
            var work = new Work(item.Id, item.Payload, item.ContentType) { TraceParent = item.TraceParent };
            return await processor
                .ProcessAsync(new(rule, key, work, item.Attempts, Ticks.ToInstant(item.EnqueuedAt)), ending.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            return WorkResult.Retry($"It took longer than {Durations.Format(timeout)}.");
        }
    }

    /// <summary>Reports the result of an attempt to its queue. An interrupted attempt does not count.</summary>
    /// <returns>Whether the attempt was completed.</returns>
    public bool End(WorkQueue queue, Rule rule, WorkItem item, WorkResult? result, long now)
    {
        if (result is not { } ended)
        {
            queue.Abandon();
            return false;
        }

        queue.End(ended, (rule.Deliver ?? Delivery.Default).Attempts, PauseAfter(rule, item, ended), now);
        return true;
    }

    /// <summary>Returns the time before the next attempt, in ticks.</summary>
    private long PauseAfter(Rule rule, WorkItem item, in WorkResult result) =>
        Math.Max(result.RetryAfter.Ticks, _backoff.After(item.Attempts, (rule.Deliver ?? Delivery.Default).BackoffTicks, Delivery.MaxBackoffTicks));
}
