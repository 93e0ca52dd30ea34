using System.ComponentModel;
using System.Diagnostics;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>Makes attempts to do queued work, with the processors of this process.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkAttempt
{
    private readonly Func<IProcessorScope> _openScope;
    private readonly TimeProvider _time;
    private readonly Backoff _backoff;

    /// <summary>Uses the same processors for every attempt.</summary>
    public WorkAttempt(IEnumerable<IWorkProcessor> processors, TimeProvider time, int seed)
        : this(FixedProcessors.Of(processors), time, seed)
    {
    }

    internal WorkAttempt(Func<IProcessorScope> openScope, TimeProvider time, int seed) => (_openScope, _time, _backoff) = (openScope, time, new(seed));

    /// <summary>Whether any processor does the work of a rule.</summary>
    public bool CanProcess(Rule rule)
    {
        var scope = _openScope();
        try
        {
            return Find(scope, rule) is not null;
        }
        finally
        {
            // Some services can only be disposed asynchronously. These have done no work, so nothing waits for them.
            _ = scope.DisposeAsync().AsTask();
        }
    }

    /// <summary>Makes one attempt, in an <see cref="Activity"/> that continues the trace of the work. It does not throw.</summary>
    /// <returns>The result, or null when the process is stopping, which does not count as a failure of the work.</returns>
    public async ValueTask<WorkResult?> MakeAsync(Rule rule, string key, WorkItem item, CancellationToken stopping)
    {
        using var span = DeliverySpan.Start(rule.Id, item.Attempts, item.TraceParent);
        WorkResult result;
        try
        {
            var scope = _openScope();
            await using (scope.ConfigureAwait(false))
            {
                var processor = Find(scope, rule) ?? throw WorkQueueException.NoProcessor(rule);
                using var place = await processor.EnterAsync(rule, stopping).ConfigureAwait(false);
                result = await MakeAsync(processor, rule, key, item, stopping).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception e)
        {
            result = WorkResult.Retry($"{e.GetType().Name}: {e.Message}") with { Exception = e };
        }

        span.SetStatus(result.Kind == WorkResultKind.Done ? span.Status : ActivityStatusCode.Error);
        return result;
    }

    private static IWorkProcessor? Find(IProcessorScope scope, Rule rule) => scope.Processors.FirstOrDefault(processor => processor.CanProcess(rule));

    private async ValueTask<WorkResult> MakeAsync(IWorkProcessor processor, Rule rule, string key, WorkItem item, CancellationToken stopping)
    {
        var timeout = (rule.Deliver ?? Delivery.Default).TimeoutTicks;
        using var patience = new CancellationTokenSource(Ticks.ToTimeSpan(timeout), _time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stopping);
        try
        {
            var work = new Work(item.Id, item.Payload, item.ContentType) { TraceParent = item.TraceParent };
            return await processor
                .ProcessAsync(new(rule, key, work, item.Attempts, Ticks.ToInstant(item.EnqueuedAt)), ending.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (patience.IsCancellationRequested && !stopping.IsCancellationRequested)
        {
            return WorkResult.Retry($"It took longer than {Durations.Format(timeout)}.") with { Exception = e };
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
