using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Returns the permits that a bucket grants after the deadline of their call. Safe for concurrent use.</summary>
/// <remarks>A request that fails open has used its permits. Returning them would keep a flood from ever spending its quota.</remarks>
internal sealed class LateGrants(OpCalls ops, BatchCalls batches)
{
    /// <summary>Whether a call may take permits that stay away for long. A short limit has refilled before a late answer comes.</summary>
    public static bool IsWorthReturning(in BucketCall call) =>
        call.Rule.AllLimits.Any(static limit => limit is CreditsSpec or ConcurrencySpec || KeyLimit.IsQuota(limit));

    /// <summary>Whether late permits go back in any case: the rule does not fail open, or nobody else could end the lease.</summary>
    public static bool IsAlwaysReturned(Rule rule) => rule.OnError != OnError.Allow || rule.Limit is ConcurrencySpec;

    /// <summary>Returns those late permits that go back even if the request fails open. Credits are among them.</summary>
    public void NoteFailure(RemoteCall ask)
    {
        if (ask.Inline is null && (ask.MaySpendBalance || IsAlwaysReturned(ask.Call.Rule)))
        {
            Return(ask);
        }
    }

    /// <summary>Returns what a failed call is granted, as soon as its answer comes. Only the first use for a call counts.</summary>
    public void Return(RemoteCall ask)
    {
        if (ask is { Inline: null, Return: null } && IsWorthReturning(ask.Call) && ask.TakeMessage() is { } message)
        {
            ops.Pending.Add(ReturnAsync(ask, message));
        }
    }

    /// <summary>Returns a grant that has just come.</summary>
    public Task ReturnAsync(KnownBucket bucket, BucketCall call, LimiterDecision granted) =>
        ops.RunAsync(bucket, call, ReturnOp.OfUnseen(granted), CancellationToken.None).AsTask();

    private async Task ReturnAsync(RemoteCall ask, Task<BucketReply[]> message)
    {
        var replies = await message.ConfigureAwait(false);
        var reply = replies[ask.PlaceInMessage];

        // Both the silo that splits a batch and the one that gets a part may have stopped waiting.
        while (reply.Ticket is { } ticket)
        {
            reply = await batches.GetLateReplyAsync(ask.Whose, ticket.Silo, ticket.Id).ConfigureAwait(false);
        }

        if (reply.Permits > 0)
        {
            await ReturnAsync(ask.Bucket, ask.Call, reply.ToAnswer().Value).ConfigureAwait(false);
        }
    }
}
