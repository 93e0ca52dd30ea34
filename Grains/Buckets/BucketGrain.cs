using Orleans.Concurrency;
using Orleans.Placement;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Storage;
using Throttle.Grains.Usage;

namespace Throttle.Grains.Buckets;

/// <summary>The calls and the Orleans lifecycle that both kinds of bucket grain share. The state is in the <see cref="BucketOwner"/>.</summary>
/// <remarks>
/// <para>Reentrant, because calls stay open while their callers wait. No code awaits between reading the bucket and taking permits.</para>
/// <para>A <see cref="TokenBucketGrain"/> starts on the silo of its key's shard, and leaves a row if it must end. A queue is placed by Orleans' hash,
/// and Orleans migrates it.</para>
/// </remarks>
[Reentrant]
[HashBasedPlacement]
[CollectionAgeLimit(Minutes = 2)]
internal abstract class BucketGrain : IGrainBase, IBucketGrain, IErasableGrain, IWriteBackGrain, IDisposable
{
    protected BucketGrain(BucketContext context, Func<BucketOwner, IAttachedWork>? attach = null)
    {
        GrainContext = context.Silo.Current.GrainContext;
        Owner = new(context, new GrainActivation(GrainContext, context.Silo), attach);
    }

    public IGrainContext GrainContext { get; }

    protected BucketOwner Owner { get; private set; }

    protected BucketContext Context => Owner.Context;

    public abstract ValueTask<BucketReply> AcquireAsync(long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken);

    public ValueTask<BucketReply[]> AcquireEachAsync(long[] permits, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        PermitCalls.AnswerAsync(Owner, permits, TimeSpan.Zero, rulesVersion, caller, cancellationToken);

    public virtual async ValueTask<OpReply> RunAsync(OpWire op, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        // Operations end leases, which lets waiting callers go. So they are admitted beyond a full wait queue.
        using var call = Admit(Owner.WaitQueue is null ? 1 : 2);
        ArgumentNullException.ThrowIfNull(op);
        return await BucketOps.AnswerAsync(Owner, op.ToOp(), rulesVersion, caller, cancellationToken);
    }

    public async ValueTask<WaitReply> WaitAsync(
        Guid ticket, long permits, TimeSpan maxWait, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        if (Owner.WaitQueue?.Find(ticket) is not null)
        {
            return await AwaitAsync(ticket, cancellationToken);
        }

        using var call = Admit();
        PermitCalls.CheckPermits(permits, least: 1);
        var direct = rulesVersion == 0 ? new DirectWait(Context.DirectUsage, PermitCalls.DirectRequestOf(Owner, permits, caller)) : null;
        var (waiting, failure) = await Owner.ExecuteAsync(
            PermitCalls.Request(Owner, maxWait, rulesVersion, caller),
            transaction => WaitQueue.WaitAsync(Owner, transaction, ticket, permits, maxWait.Ticks, direct, cancellationToken),
            cancellationToken);
        var reply = failure is { } failed ? new(WaitStatus.Answered, failed) : await waiting!;
        direct?.Count(reply);
        return reply;
    }

    public async ValueTask<WaitReply> AwaitAsync(Guid ticket, CancellationToken cancellationToken)
    {
        using var call = Admit();
        if (Owner.WaitQueue?.Find(ticket) is not { } place)
        {
            return new(WaitStatus.Unknown, default);
        }

        var reply = await Owner.WaitQueue.KeepOpenAsync(place, cancellationToken);
        place.Direct?.Count(reply);
        return reply;
    }

    public async ValueTask<bool> LeaveAsync(Guid ticket, CancellationToken cancellationToken)
    {
        // In an outage, callers find out with this call whether the bucket can answer. Without the rules, it cannot.
        if (!Context.Silo.Rules.Ready.IsCompleted)
        {
            await Context.Silo.WaitForRulesAsync(cancellationToken);
        }

        return Owner.WaitQueue?.Find(ticket) is { } place && Owner.WaitQueue.Leave(place);
    }

    public async Task EraseAsync(string value, string? attribute, string[][]? formerKeys)
    {
        if (await BucketLoader.EraseAsync(Owner) is { } error)
        {
            throw new InvalidOperationException(error.ToString());
        }
    }

    public async Task<bool> WriteBackAsync()
    {
        using var call = Admit();
        return await BucketLoader.WriteBackAsync(Owner) is null;
    }

    public virtual void OnTimer() => Owner.Wake();

    /// <summary>Takes the key's row or owner. If the key's shard is not open here, the activation ends, and Orleans sends its calls on.</summary>
    public Task OnActivateAsync(CancellationToken token) => TryBegin() ? Task.CompletedTask : BeginLaterAsync(token);

    /// <summary>Stores the bucket. Unless it is full, or idle and stored, it then sleeps as a row or moves to another silo.</summary>
    public async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        var isEarlyStop = Context.Owned.RefusesWork && reason.ReasonCode == DeactivationReasonCode.ApplicationRequested;
        var code = isEarlyStop ? DeactivationReasonCode.ShuttingDown : reason.ReasonCode;
        var stateBefore = Owner.State;
        Owner.End();

        // After a kill, there is no time to store the state.
        var isTrusted = ReasonOf(code, stateBefore) != LeaveReason.Fault && !cancellationToken.IsCancellationRequested;
        try
        {
            await OnEndAsync(isTrusted, code);
            await (isTrusted ? BucketLoader.StoreAtEndAsync(Owner) : Task.CompletedTask);
        }
        finally
        {
            // The shard may have closed during the writes.
            Owner.Tenancy.End(ReasonOf(code, stateBefore));
        }

        if (isTrusted)
        {
            OnStored(code);
        }
    }

    /// <summary>Gives the key up if the activation has ended during its start. Orleans then does not call <see cref="OnDeactivateAsync"/>.</summary>
    public virtual void Dispose()
    {
        if (Owner.State != OwnerState.Ended)
        {
            Owner.End();
            Owner.Tenancy.End(LeaveReason.Evicted);
        }
    }

    /// <summary>Called when the activation has taken its key.</summary>
    protected virtual void OnBegin()
    {
    }

    /// <summary>Called when the activation ends, before the bucket is stored.</summary>
    /// <param name="isTrusted">Whether the state in memory may be stored.</param>
    /// <param name="reason">The reason for the end.</param>
    protected virtual Task OnEndAsync(bool isTrusted, DeactivationReasonCode reason) => Task.CompletedTask;

    /// <summary>Called after the last write of an activation, if its state in memory can be trusted.</summary>
    protected virtual void OnStored(DeactivationReasonCode reason)
    {
    }

    /// <inheritdoc cref="OpenCall.Begin"/>
    protected OpenCall Admit(int factor = 1) => OpenCall.Begin(Owner, factor);

    private LeaveReason ReasonOf(DeactivationReasonCode code, OwnerState stateBefore) => code switch
    {
        DeactivationReasonCode.ApplicationError or DeactivationReasonCode.DuplicateActivation => LeaveReason.Fault,
        DeactivationReasonCode.ActivationIdle when stateBefore == OwnerState.Leaving => LeaveReason.Left,
        DeactivationReasonCode.ShuttingDown => LeaveReason.Evicted,
        _ => Owner.Tenancy.MaySleep ? LeaveReason.Collected : LeaveReason.Evicted,
    };

    private bool TryBegin()
    {
        if (Owner.Tenancy.TryBegin() is not { } owner)
        {
            return false;
        }

        Owner = owner;
        OnBegin();
        return true;
    }

    private async Task BeginLaterAsync(CancellationToken cancellationToken)
    {
        await Context.Shards.WaitForOpeningAsync(Owner.Tenancy.Shard!, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (cancellationToken.IsCancellationRequested || !TryBegin())
        {
            Owner.End();

            // Deactivate cancels this start. On the grain's scheduler, Orleans 10.4 would run the whole end inside that call, and then set the
            // state back to Deactivating. A message that arrived after that would never be forwarded.
            await Task.Run(() => Owner.Leave(), CancellationToken.None);
        }
    }
}
