using Throttle.Core.Limiters;
using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Delivers the work of a queue, one item after the other. The time alone decides which item is due. The owner must call <see cref="Wake"/>
/// at <see cref="WakeAt"/>.
/// </summary>
internal sealed class WorkLine(BucketGrain grain, DurableBucket kept, DurableWork work, IWorkSlots turns)
{
    // The longest wait for a current delivery, in real time, because the delivery runs code of the user.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    // The pause of all deliveries after a failure of storage, or while the silo has lost its cluster.
    private const long HoldTicks = Ticks.PerSecond;

    private readonly CancellationTokenSource _stopping = new();
    private Task _delivering = Task.CompletedTask;
    private long _heldUntil;
    private bool _isStopping;

    /// <summary>The instant of the next event; <see cref="Ticks.Never"/> if there is none.</summary>
    public long WakeAt
    {
        get
        {
            if (IsStopping || Usable() is not var (_, queue))
            {
                return Ticks.Never;
            }

            return _heldUntil == 0 ? queue.WakeAt : _heldUntil;
        }
    }

    private bool IsStopping => _isStopping || work.IsSleeping || grain.Context.Silo.Draining.IsCancellationRequested;

    /// <summary>Whether no delivery runs, and storage does not fail.</summary>
    public bool IsAtRest => _delivering.IsCompleted && _heldUntil == 0;

    /// <summary>The reason why the rule's queue cannot be used.</summary>
    public WorkOutcome WhyNot => grain.Rule switch
    {
        { Limit: not QueueSpec } => WorkOutcome.NoQueue,
        { Mode: RuleMode.Off } => WorkOutcome.IsOff,
        _ => WorkOutcome.Failed,
    };

    /// <summary>Returns the rule and its queue, with the rule's present numbers, if work may be added and delivered; otherwise null.</summary>
    public (Rule Rule, WorkQueue Queue)? Usable()
    {
        if (grain.Rule is not { Limit: QueueSpec spec, Mode: not RuleMode.Off } rule || grain.Bucket is null || work.Queue is not { } queue)
        {
            return null;
        }

        queue.Change(spec);
        return (rule, queue);
    }

    /// <summary>Called at <see cref="WakeAt"/>.</summary>
    public void Wake()
    {
        if (_heldUntil > 0)
        {
            _heldUntil = Ticks.Add(grain.Now, HoldTicks);
            SaveAndGoOnAsync().Ignore();
        }
        else
        {
            Pump();
        }
    }

    /// <summary>Delivers work that is due.</summary>
    public void Pump()
    {
        if (_heldUntil > grain.Now || IsStopping || Usable() is not var (rule, queue))
        {
            grain.Arm();
            return;
        }

        if (!grain.Context.Owned.IsOpen)
        {
            // Another silo may own the queue by now, and may have delivered newer work.
            Hold();
            return;
        }

        var item = queue.Next(turns, grain.Now);
        var hasChanged = work.Changed();
        if (item is not null)
        {
            _delivering = DeliverAsync(rule, queue, item);
        }
        else if (hasChanged)
        {
            // An item has expired.
            SaveAndGoOnAsync().Ignore();
        }
    }

    /// <summary>Pauses the deliveries, because storage does not hold the current state of the queue, or because another silo may own it.</summary>
    public void Hold()
    {
        _heldUntil = Ticks.Add(grain.Now, HoldTicks);
        grain.Arm();
    }

    /// <summary>Starts no further deliveries, and cancels the current one.</summary>
    public Task StopAsync()
    {
        _isStopping = true;
        return _stopping.CancelAsync();
    }

    /// <summary>Waits until the current delivery has ended, for a limited time.</summary>
    public async Task EndedAsync() => await _delivering.WaitAsync(Patience, grain.Context.Silo.RealTime, CancellationToken.None)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private async Task DeliverAsync(Rule rule, WorkQueue queue, WorkItem item)
    {
        // Any call can start a delivery, even that of another tenant. Its context ends here, and returns when this method yields.
        RequestContext.Clear();

        // Slots that replace others must be stored before they are used.
        var attempt = grain.Context.Attempt;
        var result = await kept.EnsureDurableAsync() is null ? await AttemptAsync(rule, item) : null;
        if (!ReferenceEquals(queue, work.Queue))
        {
            return;
        }

        if (attempt.End(queue, rule, item, result, grain.Now))
        {
            work.Changed();
            await SaveAndGoOnAsync();
        }
        else
        {
            Hold();
        }
    }

    /// <summary>Runs the processor on the thread pool, without the ambient values of any caller. Blocking code there delays no call of the grain.</summary>
    private Task<WorkResult?> AttemptAsync(Rule rule, WorkItem item)
    {
        var (attempt, key, stopping) = (grain.Context.Attempt, BucketGrainKey.Parse(grain.GrainKey).Key, _stopping.Token);
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(() => attempt.MakeAsync(rule, key, item, stopping).AsTask(), CancellationToken.None);
        }
    }

    /// <summary>Stores the current state of the queue, and continues with the deliveries. They pause while this fails.</summary>
    private async Task SaveAndGoOnAsync()
    {
        if (await work.SaveAsync() is not null)
        {
            Hold();
        }
        else
        {
            _heldUntil = 0;
            grain.CatchUpWithRules();
            Pump();
        }
    }
}
