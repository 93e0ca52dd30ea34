using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>The attempts of one return, which must count only once.</summary>
/// <remarks>Without a receipt, it is repeated only while no message may have run. A silo of 0.4.0 refuses receipts.</remarks>
internal sealed class OwedReturn(GrainCalls calls, KnownBucket bucket, BucketCall call, ReturnOp op)
{
    private bool _mayHaveRun;
    private bool _hasUnanswered;
    private bool _hasReceipt = op.HasReceipt;

    /// <summary>The final answer, or a failure while there is none.</summary>
    public Answer<ReturnResult> Answer { get; private set; } = Answer<ReturnResult>.Failed(Failure.Of(FailureReason.OwnerUnreachable));

    /// <summary>Whether a repeat would change nothing. A bucket with newer rules is stale only after a purge.</summary>
    public static bool IsFinal(in OpReply reply, in BucketCall call) =>
        reply.Status == BucketStatus.Stale ? reply.RulesVersion >= call.Set.Version : reply.Status != BucketStatus.Failed;

    /// <param name="lastDeadline">The end of all attempts.</param>
    /// <returns>Whether no further attempt may follow.</returns>
    public async ValueTask<bool> TrySendAsync(CancellationToken lastDeadline)
    {
        if (_hasReceipt)
        {
            var sending = calls.CallAsync(bucket, call.Rule.Id, op, SendWithReceiptAsync, CallRepeat.Always, CancellationToken.None);
            var result = await sending.ConfigureAwait(false);
            if (_hasReceipt)
            {
                return Accept(result.Reply, result.Error);
            }
        }

        // This message may be the only chance, so it waits for its answer as long as Orleans does.
        var plain = op with { ReceiptId = default };
        var lastSending = calls.CallAsync(call.Rule.Id, plain, SendAsync, CallRepeat.Never, lastDeadline, CancellationToken.None);
        var (reply, error) = await lastSending.ConfigureAwait(false);
        return Accept(reply, error) || _mayHaveRun;
    }

    /// <summary>Creates the message that ends the receipt; null if there is no receipt. Send it after the answer.</summary>
    public OwedReturn? CreateRelease()
    {
        if (!_hasReceipt)
        {
            return null;
        }

        // A message that got no answer may still arrive.
        var ticks = _hasUnanswered ? RequestId.DefaultLifetime.Ticks : 0;
        return new(calls, bucket, call, op with { Grant = op.Grant with { Permits = 0 }, ReceiptTicks = ticks });
    }

    private static bool IsRejection(Exception thrown) => thrown is FormatException || CallFailures.IsRejection(thrown);

    private bool Accept(in OpReply reply, Failure? error)
    {
        if (error is not null)
        {
            Answer = Answer<ReturnResult>.Failed(error);
            return false;
        }

        var isFinal = IsFinal(reply, call);
        if (isFinal || reply.Status == BucketStatus.Failed)
        {
            Answer = reply.ToAnswer(op);
        }

        return isFinal;
    }

    private async ValueTask<OpReply> SendWithReceiptAsync(ReturnOp sent, CancellationToken deadline)
    {
        try
        {
            return await SendAsync(sent, deadline).ConfigureAwait(false);
        }
        catch (FormatException) when (!_mayHaveRun)
        {
            _hasReceipt = false;
            return default;
        }
    }

    private async ValueTask<OpReply> SendAsync(ReturnOp sent, CancellationToken deadline)
    {
        try
        {
            var reply = await bucket.Grain.RunAsync(OpWire.From(sent), call.Set.Version, call.Caller, deadline).ConfigureAwait(false);
            _mayHaveRun |= reply.Status != BucketStatus.Stale;
            return reply;
        }
        catch (Exception e) when (!IsRejection(e))
        {
            _mayHaveRun = true;
            _hasUnanswered = true;
            throw;
        }
    }
}
