using Throttle.Core.Queues;
using Throttle.Core.Rules;
using Throttle.Core.Time;
using Throttle.Grains.Buckets;

namespace Throttle.Grains.Queues;

/// <summary>Runs the deliveries of a <see cref="LeakyBucketGrain"/>, and stores their ends. Use it only on the grain's scheduler.</summary>
internal sealed class QueueDrain(BucketOwner owner, DurableWork work, WorkSlots slots, WorkAttempt attempts)
{
    // The longest wait for the deliveries at the end of the activation. It is real time, because they run code of the user.
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(5));

    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _deliveries = [];
    private CancellationTokenSource? _preparing;
    private Task _reading = Task.CompletedTask;

    // Whether an item has expired since the last delivery began.
    private bool _hasExpiry;

    // Whether a page of dead letters has been read since the queue last dropped overdue ones.
    private bool _hasNewPage;

    /// <summary>Begins the next delivery if its slot has come. The end of the turn sets the timer.</summary>
    public void Continue()
    {
        using var turn = owner.Enter();
        _hasNewPage = false;
        if (FindDrainingQueue() is not { } queue)
        {
            _preparing?.CancelAsync().Ignore();
            return;
        }

        var isDue = queue.TryPrepare(slots, turn.Now);
        var hasChanged = NoteChanges();
        if (isDue)
        {
            _deliveries.RemoveAll(delivery => delivery.IsCompleted);
            _deliveries.Add(DeliverAsync(owner.Key.Rule!, queue));
        }
        else if (queue.IsPreparedInVain(turn.Now))
        {
            _preparing?.CancelAsync().Ignore();
        }

        if (hasChanged)
        {
            SaveAndContinueAsync().Ignore();
        }

        if (_reading.IsCompleted && work.FindDuePage() is { } page)
        {
            _reading = ReadAndContinueAsync(page);
        }
    }

    /// <summary>Drops the dead letters whose retention time has ended while the queue was not in memory.</summary>
    /// <returns>A page that must be read to go on with that, or null.</returns>
    public LetterPage? DropOverdue()
    {
        if (work.Queue is not { FailedCount: > 0 })
        {
            return null;
        }

        // If storage answers at once, the next page is in memory before its own turn comes.
        do
        {
            Continue();
        }
        while (_hasNewPage && work.FindDuePage() is null);

        return work.FindDuePage();
    }

    /// <summary>Stores the queue, and continues with the deliveries. They wait while this fails.</summary>
    public async Task SaveAndContinueAsync()
    {
        await SaveAsync();
        Continue();
    }

    /// <summary>Gives the queue the present state of the rule that its deliveries count against.</summary>
    public async Task RefreshGateAsync(WorkQueue queue, CancellationToken cancellationToken)
    {
        RequestContext.Clear();
        var rule = owner.Key.Rule!;
        var key = work.Resident.Key;
        var pace = queue.Pace;
        await Task.Run(() => attempts.Gate!.RefreshAsync(rule, key, pace, cancellationToken), cancellationToken);
        work.FollowLimit();
    }

    /// <summary>Interrupts the deliveries, because the activation ends.</summary>
    public async Task StopAsync(bool waitsForDeliveries)
    {
        _preparing?.CancelAsync().Ignore();
        await _stopping.CancelAsync();
        if (waitsForDeliveries)
        {
            await Task.WhenAll(_deliveries).WaitAsync(Patience, owner.Context.Silo.RealTime, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    /// <summary>Runs code of the user on the thread pool, without the ambient values of any caller. It may block there.</summary>
    private static Task<T> RunOutsideAsync<T>(Func<Task<T>> run)
    {
        using (ExecutionContext.SuppressFlow())
        {
            return Task.Run(run, CancellationToken.None);
        }
    }

    /// <returns>The queue, if a delivery may start now; otherwise null.</returns>
    private WorkQueue? FindDrainingQueue()
    {
        if (work.RetryAt > 0 || work.IsStopping || work.UsableQueue is not { } queue)
        {
            return null;
        }

        if (!owner.Context.Owned.IsOpen || work.IsOfOtherCluster)
        {
            // Another silo may own the queue by now, and may have delivered newer work.
            work.BackOff();
            return null;
        }

        work.FollowLimit();
        return queue;
    }

    private async Task DeliverAsync(Rule rule, WorkQueue queue)
    {
        // Any call can start a delivery, even that of another tenant. Its context ends here, and returns when this method yields.
        RequestContext.Clear();
        var attempt = await PrepareAsync(rule, queue);
        var item = attempt is null ? null : await StartAsync(queue);
        var startedAt = owner.Now;
        queue.EndPreparation(startedAt);
        if (item is null)
        {
            Continue();
            await (attempt is null ? Task.CompletedTask : Task.Run(attempt.GiveUpAsync, CancellationToken.None));
            return;
        }

        var running = RunOutsideAsync(() => attempt!.RunAsync(item, _stopping.Token));
        Continue();
        var result = await running;
        if (!ReferenceEquals(queue, work.Queue))
        {
            return;
        }

        attempts.Report(queue, rule, item, result, owner.Now);
        if (NoteChanges())
        {
            await SaveAsync();
        }

        queue.FreePlace(result is { Kind: WorkResultKind.Done } ? owner.Now - startedAt : null);
        Continue();
    }

    private async Task<PreparedAttempt?> PrepareAsync(Rule rule, WorkQueue queue)
    {
        _preparing = new();
        var token = _preparing.Token;
        var error = await slots.EnsureStoredAsync(queue.Slots.Used);
        error ??= await work.ClaimAsync();
        if (error is not null)
        {
            work.BackOff();
            return null;
        }

        var key = work.Resident.Key;
        var pace = queue.Pace;
        return await RunOutsideAsync(() => attempts.PrepareAsync(rule, key, pace, token));
    }

    /// <returns>The item to deliver; null if none may go any more.</returns>
    private async ValueTask<WorkItem?> StartAsync(WorkQueue queue)
    {
        owner.CatchUpWithRules();
        if (!ReferenceEquals(queue, FindDrainingQueue()))
        {
            return null;
        }

        var item = queue.Start(owner.Now);
        NoteChanges();
        if (!_hasExpiry)
        {
            return item;
        }

        // Without this write, the next owner could deliver an expired item after a later one, if the max-age has grown by then.
        _hasExpiry = false;
        if (await SaveAsync() || item is null)
        {
            return item;
        }

        queue.AbandonAttempt(item);
        queue.FreePlace();
        return null;
    }

    /// <returns>Whether any item has changed.</returns>
    private bool NoteChanges()
    {
        var counts = work.Changed();
        _hasExpiry |= counts.Expired > 0;
        return !counts.ChangesNothing;
    }

    /// <returns>Whether storage has the queue. If not, no delivery starts before a later write succeeds.</returns>
    private async Task<bool> SaveAsync()
    {
        if (await work.SaveAsync() is not null)
        {
            work.BackOff();
            return false;
        }

        work.RetryAt = 0;
        owner.CatchUpWithRules();
        return true;
    }

    private async Task ReadAndContinueAsync(LetterPage page)
    {
        if (await work.ReadAsync(page) is not null)
        {
            work.BackOff();
            return;
        }

        _hasNewPage = true;

        // In a new turn, because that one may have to read the next page.
        owner.Activation.Post(Continue);
    }
}
