using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Fields;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Answers calls for a prepared bucket. Each call decides in memory, lets <see cref="DurableBucket.ConfirmAsync"/> store, undo or count the change,
/// and only then answers.
/// </summary>
/// <remarks>No method awaits between reading the bucket and taking permits.</remarks>
internal readonly struct BucketAnswers(BucketGrain grain)
{
    // This method is not async, because most calls complete here at once and must be cheap.
    public ValueTask<BucketReply> Acquire(long permits, long maxWaitTicks, CancellationToken cancellationToken)
    {
        var now = grain.Now;
        return Answer(Take(permits, now, maxWaitTicks), now, cancellationToken);
    }

    public async ValueTask<BucketReply[]> AcquireEachAsync(long[] permits, CancellationToken cancellationToken)
    {
        var (self, bucket, now, version, owner) = (this, grain.Bucket!, grain.Now, grain.RulesVersion, grain.Context.Silo.Owner);
        var decisions = Array.ConvertAll(permits, each => self.Take(each, now, maxWaitTicks: 0));
        var error = await grain.Persistence.ConfirmAsync(
            grain.Persistence.MustConfirm(now) ? [.. decisions.Where(d => IsTaken(d)).Select(d => PendingChange.Of(bucket, d.Grant))] : [], cancellationToken);
        return Array.ConvertAll(
            decisions, d => error is not null && IsTaken(d) ? BucketReply.Failed(error, version) : new(d, version, owner));
    }

    /// <summary>Answers a caller that may wait in the bucket.</summary>
    /// <returns>The answer, or the caller's place in the bucket's queue.</returns>
    public async ValueTask<(BucketReply Reply, BucketWaiter? Waiter)> WaitAsync(long permits, long maxWaitTicks, CancellationToken cancellationToken)
    {
        var now = grain.Now;
        var waiter = grain.Bucket!.Wait(permits, now, maxWaitTicks);
        var decision = waiter.Decision;
        grain.KeepTaken(decision.Grant.Permits, now, decision.ResetAfterTicks);
        grain.Touch();
        return decision is { IsAllowed: true, DelayTicks: > 0 } || waiter.IsInLine ? (default, waiter) : (await Answer(decision, now, cancellationToken), null);
    }

    /// <summary>Runs an operation. If a loss must not undo it, it is stored before the answer.</summary>
    public async ValueTask<OpReply> RunAsync(ReceivedOp op, CancellationToken cancellationToken)
    {
        var (now, version) = (grain.Now, grain.RulesVersion);
        var result = new PackWriter();
        var (effect, returned) = op.Run(grain.Bucket!, now, result, new(grain.Context.Ids.IsFull, grain.Binding.Plan), out var undo);
        if (effect != OpEffect.None)
        {
            grain.UpdateDeactivation(now);
            grain.Touch();
        }

        var error = await grain.Persistence.ConfirmAsync([PendingChange.Of(effect, returned, undo)], cancellationToken);
        return error is null ? new(result, version) : OpReply.FromUnasked(BucketReply.Failed(error, version));
    }

    /// <summary>Answers by <c>block</c> or <c>unlimited</c>. The bucket need not be prepared, and does not change.</summary>
    public BucketReply WithoutBucket(Rule rule, long permits) => new(DecideWithoutBucket(rule, permits), grain.RulesVersion, grain.Context.Silo.Owner);

    /// <inheritdoc cref="WithoutBucket(Rule, long)"/>
    public OpReply WithoutBucket(Rule rule, PeekOp peek) => OpReply.Of(peek, DecideWithoutBucket(rule, peek.Permits), grain.RulesVersion);

    /// <summary>Answers a look at the bucket by a caller with its own limit, as if the bucket had this limit.</summary>
    public OpReply Peek(ReceivedOp op, string caller)
    {
        var (now, result) = (grain.Now, new PackWriter());
        op.Run(grain.Binding.BucketFor(caller, now), now, result);
        grain.Lend();
        return new(result, grain.RulesVersion);
    }

    /// <summary>Clears the record of a bucket that could not be prepared for a reset, because this version of Throttle cannot read the record.</summary>
    public async ValueTask<OpReply> ResetUnreadableAsync(ReceivedOp op, OpReply reply, CancellationToken cancellationToken)
    {
        if (reply.Status == BucketStatus.Failed && grain.Context.Stored is { } stored && await stored.RemoveUnreadableAsync(grain.GrainId))
        {
            // The reset itself must still run, so that the bucket remembers its id.
            var self = this;
            reply = await grain.Binding.WhenReadyAsync(grain.RulesVersion, () => self.RunAsync(op, cancellationToken), OpReply.FromUnasked, cancellationToken);
            return reply.Status is BucketStatus.Failed or BucketStatus.Stale ? reply : WasUsed(op);
        }

        // The record may hold the id of this very reset, and purchases that came after it.
        if (reply.Status != BucketStatus.Failed || grain.Bucket is not null || grain.Persistence.Storage is not { } storage
            || (op.Op is ResetOnceOp && !grain.Persistence.IsDamaged))
        {
            return reply;
        }

        return await storage.ClearAsync().InTimeAsync(grain.Context.Silo, cancellationToken) is { } error
            ? OpReply.FromUnasked(BucketReply.Failed(error, grain.RulesVersion))
            : WasUsed(op);
    }

    private OpReply WasUsed(ReceivedOp reset) =>
        reset.Op is ResetOnceOp once ? OpReply.Of(once, (true, false), grain.RulesVersion) : OpReply.Of(new ResetOp(), true, grain.RulesVersion);

    private static bool IsTaken(in LimiterDecision decision) => decision is { IsAllowed: true, Grant.Permits: > 0 };

    private LimiterDecision DecideWithoutBucket(Rule rule, long permits)
    {
        var now = grain.Now;
        return RuleAnswers.WithEndOfBlock(rule, Bucket.Create(rule.Limit, now).Acquire(permits, now), grain.Context.Silo.Clock);
    }

    private LimiterDecision Take(long permits, long now, long maxWaitTicks)
    {
        var decision = grain.Take(permits, now, maxWaitTicks);
        grain.KeepTaken(decision.Grant.Permits, now, decision.ResetAfterTicks);
        return decision;
    }

    private ValueTask<BucketReply> Answer(in LimiterDecision decision, long now, CancellationToken cancellationToken)
    {
        var reply = new BucketReply(decision, grain.RulesVersion, grain.Context.Silo.Owner);
        if (IsTaken(decision) && grain.Persistence.MustConfirm(now))
        {
            return AnswerWhenConfirmedAsync(reply, decision.Grant, cancellationToken);
        }

        grain.Lend();
        return new(reply);
    }

    private async ValueTask<BucketReply> AnswerWhenConfirmedAsync(BucketReply reply, Grant grant, CancellationToken cancellationToken) =>
        await grain.Persistence.ConfirmAsync([PendingChange.Of(grain.Bucket!, grant)], cancellationToken) is { } error
            ? BucketReply.Failed(error, reply.RulesVersion)
            : reply;
}
