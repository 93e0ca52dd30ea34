using Throttle.Grains.Interfaces;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Stands in for the activation while an owner answers one call. Like a grain's scheduler, it runs one stretch of the owner's code at a time.
/// </summary>
/// <remarks>
/// If the key's grain starts meanwhile, it adopts the owner, and the rest of the call runs there. An owner that cannot leave after its call, as after
/// a failed write, starts the grain itself. So there is no timer and no keep-alive here.
/// </remarks>
internal sealed class GrainlessCall : SynchronizationContext, IActivation
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly RowSweep _rows;
    private readonly BucketOwner _owner;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LeaveReason _reason = LeaveReason.Evicted;

    // Ends the wait for the grain, which cannot start while its shard waits for this owner to leave.
    private TaskCompletionSource? _leaving;

    public GrainlessCall(BucketContext context, RowSweep rows, GrainId id)
    {
        (_rows, Id) = (rows, id);
        _owner = new(context, this);
    }

    public GrainId Id { get; }

    public MembershipVersion RegisteredAt => MembershipVersion.MinValue;

    public Task Ended => _ended.Task;

    private bool IsAdopted => _owner.Activation != this;

    /// <returns>Null if the key has another owner, or its shard is not open.</returns>
    public Task<BucketReply[]>? TryRunAsync(Func<BucketOwner, ValueTask<BucketReply[]>> answer)
    {
        // The scope ends at the first await, and each continuation gets a new one.
        Task<BucketReply[]>? running;
        using (new Scope(this))
        {
            running = _owner.Tenancy.TryBeginWithoutGrain() ? RunAsync(answer) : null;
        }

        return running;
    }

    /// <summary>Gives the owner to the key's grain. Call it on the grain's scheduler.</summary>
    /// <returns>Null if the owner has ended, or belongs to an earlier activation.</returns>
    public BucketOwner? TryHandOver(IActivation grain)
    {
        lock (this)
        {
            if (IsAdopted || _owner.State == OwnerState.Ended)
            {
                return null;
            }

            _owner.ContinueIn(grain);
            _ended.SetResult();
            return _owner;
        }
    }

    public override void Post(SendOrPostCallback d, object? state) =>
        ThreadPool.UnsafeQueueUserWorkItem(static work => work.Call.Run(work.d, work.state), (Call: this, d, state), preferLocal: false);

    public void Post(Action action) => Post(static action => ((Action)action!)(), action);

    public void End(bool isIdle)
    {
        _reason = isIdle ? LeaveReason.Left : LeaveReason.Evicted;
        _leaving?.TrySetResult();
    }

    public void SetTimer(long at)
    {
    }

    public void KeepFor(TimeSpan time)
    {
    }

    private void Run(SendOrPostCallback callback, object? state)
    {
        using var scope = new Scope(this);
        if (IsAdopted)
        {
            Forward(callback, state);
        }
        else
        {
            callback(state);
        }
    }

    private void Forward(SendOrPostCallback callback, object? state) => _owner.Activation.Post(() => callback(state));

    private async Task<BucketReply[]> RunAsync(Func<BucketOwner, ValueTask<BucketReply[]>> answer)
    {
        try
        {
            return await answer(_owner);
        }
        finally
        {
            FinishAsync().Ignore();
        }
    }

    private async Task FinishAsync()
    {
        var silo = _owner.Context.Silo;
        while (!IsAdopted && _owner.State != OwnerState.Leaving && !silo.Draining.IsCancellationRequested && !await TryStartGrainAsync())
        {
            await Task.Delay(RetryPause, silo.RealTime, CancellationToken.None);
        }

        if (!IsAdopted)
        {
            _owner.End();
            await BucketLoader.StoreAtEndAsync(_owner);
            _owner.Tenancy.End(_reason);
            _ended.SetResult();
        }
    }

    private async Task<bool> TryStartGrainAsync()
    {
        // Orleans may run code of the new activation on the calling thread, which must not have this context.
        var starting = Task.Run(() => _rows.ActivateAsync(_owner.Key.GrainKey), CancellationToken.None);
        starting.Ignore();
        _leaving = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return (await Task.WhenAny(starting, _leaving.Task)).IsCompletedSuccessfully;
    }

    /// <summary>Locks the call, and makes awaits return to it.</summary>
    private readonly struct Scope : IDisposable
    {
        private readonly GrainlessCall _call;
        private readonly SynchronizationContext? _outer = Current;

        public Scope(GrainlessCall call)
        {
            Monitor.Enter(_call = call);
            SetSynchronizationContext(call);
        }

        public void Dispose()
        {
            SetSynchronizationContext(_outer);
            Monitor.Exit(_call);
        }
    }
}
