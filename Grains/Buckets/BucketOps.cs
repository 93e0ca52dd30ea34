using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Fields;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>Answers the operations that callers send to a bucket, such as a hold, a refund or a reset.</summary>
internal static class BucketOps
{
    public static ValueTask<OpReply> AnswerAsync(BucketOwner owner, ReceivedOp op, long rulesVersion, string? caller, CancellationToken cancellationToken) =>
        op.Op is ResetOp or ResetOnceOp
            ? ResetAsync(owner, op, rulesVersion, caller, cancellationToken)
            : ExecuteAsync(owner, op, rulesVersion, caller, cancellationToken);

    /// <summary>A reset also mends a record that this version of Throttle cannot read.</summary>
    private static async ValueTask<OpReply> ResetAsync(BucketOwner owner, ReceivedOp op, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        var reply = await ExecuteAsync(owner, op, rulesVersion, caller, cancellationToken);
        if (reply.Status != BucketStatus.Failed)
        {
            return reply;
        }

        if (owner.Context.Stored is { } stored && await stored.RemoveUnreadableAsync(owner.Activation.Id))
        {
            // The reset itself must still run, so that the bucket remembers its id.
            reply = await ExecuteAsync(owner, op, owner.Key.Version, null, cancellationToken);
            return reply.Status == BucketStatus.Answered ? WasUsed(op, owner.Key.Version) : reply;
        }

        // A record that is not damaged may hold the id of this very reset, and purchases that came after it.
        if (owner is not { State: OwnerState.Unloaded or OwnerState.Loading, Durable: { Bucket: null, Storage: { } storage } }
            || (op.Op is ResetOnceOp && !owner.IsRecordDamaged))
        {
            return reply;
        }

        return await storage.ClearAsync().InTimeAsync(owner.Context.Silo, cancellationToken) is { } error
            ? OpReply.FromUnasked(BucketReply.Failed(error, owner.Key.Version))
            : WasUsed(op, owner.Key.Version);
    }

    private static async ValueTask<OpReply> ExecuteAsync(
        BucketOwner owner, ReceivedOp op, long rulesVersion, string? caller, CancellationToken cancellationToken)
    {
        var access = new BucketAccess(rulesVersion, caller, Op: op.Op);
        var (result, failure) = await owner.ExecuteAsync(access, transaction => Run(owner, transaction, op, caller), cancellationToken);
        if (failure is { } failed)
        {
            return OpReply.FromUnasked(failed);
        }

        if (rulesVersion == 0)
        {
            var (bucketsId, key) = owner.Key.Name;
            owner.Context.DirectUsage.CountReturned(bucketsId, key, op.Op, result.Returned);
        }

        return result.Reply;
    }

    /// <returns>The reply, and the permits that the operation has given back.</returns>
    private static (OpReply Reply, long Returned) Run(BucketOwner owner, BucketTransaction transaction, ReceivedOp op, string? caller)
    {
        if (op.Op is PeekOp peek)
        {
            var level = transaction.WithEndOfBlock(transaction.Bucket.Run(peek, transaction.Now));
            return (OpReply.Of(peek, level, owner.Key.Version), 0);
        }

        if (transaction.CheckRoom(new(Op: op.Op)) is { } noRoom)
        {
            // With an answer, the caller withdraws any other copy of its message.
            var refusal = op.Op is AcquireOnceOp once
                ? OpReply.Of(once, new OnceAnswer(OnceOutcome.NoRoom, transaction.Bucket.Peek(0, transaction.Now)), owner.Key.Version)
                : OpReply.FromUnasked(noRoom);
            return (refusal, 0);
        }

        var result = new PackWriter();
        var context = new OpContext(owner.Contents.IsFull, owner.Key.PlanOfOp(caller), owner.Durable.PresumedAt)
        {
            LastCaller = owner.Key.Followed.Caller,
            HasOverride = owner.Key.Rule?.Override is not null,
        };
        var (effect, returned) = op.Run(transaction.Bucket, transaction.Now, result, context, out var undo);
        if (op.Op is AcquireOnceOp && effect == OpEffect.None)
        {
            owner.Context.Presumptions.CountRefusal(owner, transaction.Now);
        }

        transaction.Record(PendingChange.Of(effect, returned, undo));
        return (new(result, owner.Key.Version), returned);
    }

    /// <summary>Returns the reply to a reset that had something to forget.</summary>
    public static OpReply WasUsed(ReceivedOp reset, long rulesVersion) =>
        reset.Op is ResetOnceOp once ? OpReply.Of(once, (true, false), rulesVersion) : OpReply.Of(new ResetOp(), true, rulesVersion);
}
