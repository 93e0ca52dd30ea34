using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.CompilerServices;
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

    // An edit of a rule may have changed its receiver, so its times begin anew.
    private readonly ConditionalWeakTable<Rule, RuleTimes> _times = [];

    /// <summary>Uses the same processors for every attempt.</summary>
    public WorkAttempt(IEnumerable<IWorkProcessor> processors, TimeProvider time, int seed)
        : this(FixedProcessors.Of(processors), time, seed)
    {
    }

    internal WorkAttempt(Func<IProcessorScope> openScope, TimeProvider time, int seed) => (_openScope, _time, _backoff) = (openScope, time, new(seed));

    /// <summary>Applies <see cref="Delivery.CountsAgainst"/>; null outside of an engine.</summary>
    internal AttemptGate? Gate { get; init; }

    /// <summary>Whether any processor does the work of a rule.</summary>
    public bool CanProcess(Rule rule)
    {
        var scope = _openScope();
        try
        {
            return scope.Find(rule) is not null;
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
        var attempt = await PrepareAsync(rule, key, pace: null, stopping).ConfigureAwait(false);
        return attempt is null ? null : await attempt.RunAsync(item, stopping).ConfigureAwait(false);
    }

    /// <summary>Gives a queue its rule, and all that this process knows about the rule's deliveries.</summary>
    internal void Inform(WorkQueue queue, Rule rule, string key)
    {
        queue.Follow(rule);
        queue.Pace.Share(_times.GetValue(rule, static _ => new()), key);
        queue.Gate = GateOf(rule)?.OutlookOf(rule, key) ?? default;
    }

    /// <summary>Waits until an attempt can start at once. It does not throw.</summary>
    /// <returns>Null if the wait was cancelled or given up.</returns>
    internal async Task<PreparedAttempt?> PrepareAsync(Rule rule, string key, DeliveryPace? pace, CancellationToken cancellationToken)
    {
        var attempt = new PreparedAttempt(rule, key, _openScope, _time) { Pace = pace };
        try
        {
            if (GateOf(rule) is { } gate)
            {
                return await gate.PassAsync(rule, key, attempt, cancellationToken).ConfigureAwait(false) ? attempt : null;
            }

            await attempt.EnterAsync(cancellationToken).ConfigureAwait(false);
            return attempt;
        }
        catch (OperationCanceledException)
        {
            await attempt.GiveUpAsync().ConfigureAwait(false);
            return null;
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

    /// <summary>Like <see cref="End"/>, for one of several attempts. The caller frees its place.</summary>
    internal void Report(WorkQueue queue, Rule rule, WorkItem item, WorkResult? result, long now)
    {
        if (result is { } ended)
        {
            queue.EndAttempt(item, ended, (rule.Deliver ?? Delivery.Default).Attempts, PauseAfter(rule, item, ended), now);
        }
        else
        {
            queue.AbandonAttempt(item);
        }
    }

    private AttemptGate? GateOf(Rule rule) => rule.Deliver?.CountsAgainst is null ? null : Gate;

    /// <summary>Returns the time before the next attempt, in ticks.</summary>
    private long PauseAfter(Rule rule, WorkItem item, in WorkResult result) =>
        Math.Max(result.RetryAfter.Ticks, _backoff.After(item.Attempts, (rule.Deliver ?? Delivery.Default).BackoffTicks, Delivery.MaxBackoffTicks));
}
