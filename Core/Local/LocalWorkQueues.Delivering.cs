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

    private bool OnReset(QueueName name)
    {
        if (!_queues.TryGetValue(name, out var queue))
        {
            return false;
        }

        lock (queue.Lock)
        {
            var wasHeld = queue.Work.Resume(_clock.Now);
            Wake(queue);
            return wasHeld;
        }
    }

    /// <summary>Checks a queue. Work that is due is delivered on another thread, so that the caller does not have to wait for it.</summary>
    private void Wake(LocalQueue queue)
    {
        if (TryPrepare(queue) is { } rule)
        {
            ThreadPool.UnsafeQueueUserWorkItem(_ => _ = DeliverAsync(queue, rule), null);
        }
    }

    private void OnTimer(LocalQueue queue) => _ = DeliverAsync(queue, TryPrepare(queue));

    /// <summary>Delivers one item after the other while any is due.</summary>
    private async Task DeliverAsync(LocalQueue queue, Rule? rule)
    {
        while (rule is not null)
        {
            var attempt = await _attempt.PrepareAsync(rule, queue.Name.Key, queue.Work.Pace, queue.Preparing!.Token).ConfigureAwait(false);
            var startedAt = _clock.Now;
            if (Start(queue, isReady: attempt is not null) is not { } item)
            {
                await (attempt?.GiveUpAsync() ?? Task.CompletedTask).ConfigureAwait(false);
                return;
            }

            var result = await attempt!.RunAsync(item, _stopping.Token).ConfigureAwait(false);

            // All in one lock: a thread that sees no running delivery must find the timer set.
            lock (queue.Lock)
            {
                var now = _clock.Now;
                _attempt.Report(queue.Work, rule, item, result, now);
                queue.Work.FreePlace(result is { Kind: WorkResultKind.Done } ? now - startedAt : null);
                Count(queue);
                rule = TryPrepare(queue);
            }
        }
    }

    /// <summary>Does all that is due.</summary>
    /// <returns>The rule, if the caller must prepare a start; otherwise null.</returns>
    private Rule? TryPrepare(LocalQueue queue)
    {
        lock (queue.Lock)
        {
            var rule = FollowRule(queue);
            if (rule is null)
            {
                _ = queue.Preparing?.CancelAsync();
                return null;
            }

            var now = _clock.Now;
            var isDue = queue.Work.TryPrepare(queue, now);
            if (isDue)
            {
                queue.Preparing = new();
            }
            else if (queue.Work.IsPreparedInVain(now))
            {
                _ = queue.Preparing!.CancelAsync();
            }

            Count(queue);
            Arm(queue);
            return isDue ? rule : null;
        }
    }

    /// <summary>Ends a preparation, and lets the next one begin.</summary>
    /// <returns>The item to deliver; null if none may go any more.</returns>
    private WorkItem? Start(LocalQueue queue, bool isReady)
    {
        lock (queue.Lock)
        {
            var now = _clock.Now;
            var item = isReady && FollowRule(queue) is not null ? queue.Work.Start(now) : null;
            queue.Work.EndPreparation(now);
            queue.Preparing = null;
            Wake(queue);
            return item;
        }
    }

    /// <returns>The rule, if the queue may deliver; otherwise null.</returns>
    private Rule? FollowRule(LocalQueue queue)
    {
        if (_stopping.IsCancellationRequested || queue.IsGone || RuleOf(queue.Name.RuleId) is not { } rule)
        {
            return null;
        }

        // The bucket follows the numbers of a rule that is off, too.
        _attempt.Inform(queue.Work, rule, queue.Name.Key);
        return rule.Mode == RuleMode.Off ? null : rule;
    }

    private Rule? RuleOf(string ruleId)
    {
        var set = _throttle.Rules.Current;
        return set.IndexOfBuckets(ruleId) is >= 0 and var index && set.Rules[index] is { Limit: QueueSpec } rule ? rule : null;
    }

    private void Arm(LocalQueue queue)
    {
        if (queue.Work is { Length: 0, WakeAt: Ticks.Never })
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
                queue.IsGone |= queue.Work.IsEmpty(now) && !queue.Work.IsBusy;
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
