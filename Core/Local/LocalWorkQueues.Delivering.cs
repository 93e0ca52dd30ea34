using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.Core.Local;

/// <content>Timers and deliveries.</content>
public sealed partial class LocalWorkQueues
{
    private void OnRulesChanged(RuleSet set)
    {
        foreach (var queue in _queues.Values)
        {
            Wake(queue);
        }
    }

    /// <summary>Checks a queue. Work that is due is delivered on another thread, so that the caller does not have to wait for it.</summary>
    private void Wake(LocalQueue queue)
    {
        if (StartNext(queue) is var (rule, item))
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ => _ = DeliverAsync(queue, rule, item), null);
        }
    }

    private void OnTimer(LocalQueue queue)
    {
        if (StartNext(queue) is var (rule, item))
        {
            _ = DeliverAsync(queue, rule, item);
        }
    }

    /// <summary>Delivers one item after the other while any is due.</summary>
    private async Task DeliverAsync(LocalQueue queue, Rule rule, WorkItem item)
    {
        for ((Rule Rule, WorkItem Item)? due = (rule, item); due is var (present, next);)
        {
            var result = await _attempt.MakeAsync(present, queue.Name.Key, next, _stopping.Token).ConfigureAwait(false);

            // Both in one lock: a thread that sees no running delivery must find the timer set.
            lock (queue.Lock)
            {
                _attempt.End(queue.Work, present, next, result, _clock.Now);
                Count(queue);
                due = StartNext(queue);
            }
        }
    }

    private (Rule Rule, WorkItem Item)? StartNext(LocalQueue queue)
    {
        lock (queue.Lock)
        {
            if (_stopping.IsCancellationRequested || queue.IsGone || RuleOf(queue.Name.RuleId) is not { } rule)
            {
                return null;
            }

            // The bucket follows the numbers of a rule that is off, too.
            queue.Work.Change((QueueSpec)rule.Limit);
            if (rule.Mode == RuleMode.Off)
            {
                return null;
            }

            var item = queue.Work.Next(queue, _clock.Now);
            Count(queue);
            Arm(queue);
            return item is null ? null : (rule, item);
        }
    }

    private Rule? RuleOf(string ruleId)
    {
        var set = _throttle.Rules.Current;
        return set.IndexOfBuckets(ruleId) is >= 0 and var index && set.Rules[index] is { Limit: QueueSpec } rule ? rule : null;
    }

    private void Arm(LocalQueue queue)
    {
        if (queue.Work.Length == 0)
        {
            queue.Timer?.Dispose();
            queue.Timer = null;
        }
        else if (queue.Work.WakeAt < Ticks.Never)
        {
            queue.Timer ??= CreateTimer(queue);
            TimerDelay.Set(queue.Timer, _time, _clock, Math.Max(queue.Work.WakeAt, _clock.Now + 1));
        }
    }

    private ITimer CreateTimer(LocalQueue queue)
    {
        // A processor must not see the ambient values of the request that happened to start the timer, such as its user.
        using (ExecutionContext.SuppressFlow())
        {
            return _time.CreateTimer(state => OnTimer((LocalQueue)state!), queue, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    private void SetSweep()
    {
        if (Interlocked.Exchange(ref _isSweepSet, 1) == 0)
        {
            _sweepTimer.Change(SweepInterval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Removes queues that hold no work and no remembered ids.</summary>
    private void Sweep()
    {
        Volatile.Write(ref _isSweepSet, 0);
        var now = _clock.Now;
        foreach (var (name, queue) in _queues)
        {
            lock (queue.Lock)
            {
                queue.IsGone |= queue.Work.IsEmpty(now) && !queue.Work.IsDelivering;
                if (queue.IsGone)
                {
                    _queues.TryRemove(new(name, queue));
                }
            }
        }

        if (!_queues.IsEmpty && !_stopping.IsCancellationRequested)
        {
            SetSweep();
        }
    }
}
