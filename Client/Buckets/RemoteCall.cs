using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <summary>A call to a bucket that needs a message. It takes permits under a rule, returns them, or brings its own limit.</summary>
/// <param name="bucket">The bucket.</param>
/// <param name="call">The call under a rule. A call with its own limit has only the key.</param>
internal sealed class RemoteCall(KnownBucket bucket, in BucketCall call)
{
    private Task<BucketReply[]>? _message;

    public KnownBucket Bucket => bucket;

    public BucketCall Call { get; } = call;

    /// <summary>The longest delay that the caller accepts.</summary>
    public long MaxWaitTicks { get; init; }

    /// <summary>The grant to return; null to take permits.</summary>
    public ReturnOp? Return { get; init; }

    /// <summary>The space of a call with its own limit, and that call.</summary>
    public (string Space, InlineCallWire Wire)? Inline { get; init; }

    /// <summary>The index of the call among those of its <see cref="CallBatch"/>.</summary>
    public int Place { get; init; }

    /// <summary>The next call to the same bucket, which must not overtake this one.</summary>
    public RemoteCall? Next { get; set; }

    /// <summary>The answer; null while there is none.</summary>
    public Answer<LimiterDecision>? Answer { get; set; }

    /// <summary>The index of the call's reply among those to its last message.</summary>
    public int PlaceInMessage { get; private set; }

    /// <summary>The first call to the bucket from this one on that has no answer.</summary>
    public RemoteCall? FirstOpen
    {
        get
        {
            var open = this;
            while (open is { Answer: not null })
            {
                open = open.Next;
            }

            return open;
        }
    }

    /// <summary>The name under which load and failures are counted.</summary>
    public string Whose => Inline is { } inline ? InlineCall.CountedAs(inline.Space) : Call.Rule.Id;

    public bool MaySpendBalance => Inline is null && Return is null
        && (Call.Rule.Limit is CreditsSpec || (Call.KeepsLimit && Call.Rule.AllLimits.Any(static limit => limit is CreditsSpec)));

    public CallRepeat Repeat =>
        (MaySpendBalance && Call.Permits > 0) || Return is not null || IsInlineReturn ? CallRepeat.Never : CallRepeat.AfterLoss;

    /// <summary>Whether the call may travel with others. A batch that takes permits is sent again after the loss of a silo.</summary>
    public bool FitsBatch =>
        MaxWaitTicks == 0 && !MaySpendBalance && !IsInlineReturn && (Inline is not null || Call.Rule.Limit is not QueueSpec);

    /// <summary>Whether the owner can usually answer without the bucket's grain.</summary>
    public bool MayBeImmediate => Return is null && FitsBatch
        && (Inline is { } inline ? inline.Wire.Action is null : !Call.Rule.AcrossRegions && !CallerText.HasCycle(Call.Caller));

    private bool IsInlineReturn => Inline?.Wire.Action == nameof(InlineAction.GiveBack);

    /// <summary>Notes the message that carries some calls, in this order. Its replies may come after their deadline.</summary>
    public static void NoteMessage(RemoteCall[] asks, Task<BucketReply[]> message)
    {
        for (var i = 0; i < asks.Length; i++)
        {
            asks[i].PlaceInMessage = i;
            Volatile.Write(ref asks[i]._message, message);
        }
    }

    /// <summary>Returns the last message of the call only once, so that its permits cannot go back twice.</summary>
    public Task<BucketReply[]>? TakeMessage() => Interlocked.Exchange(ref _message, null);

    /// <summary>Returns the unanswered calls that pass a test, for each bucket up to the first that does not.</summary>
    public static RemoteCall[] OpenOf(RemoteCall[] firsts, Predicate<RemoteCall> fits)
    {
        var open = new List<RemoteCall>(firsts.Length);
        foreach (var first in firsts)
        {
            for (var ask = first.FirstOpen; ask is not null && fits(ask); ask = ask.Next?.FirstOpen)
            {
                open.Add(ask);
            }
        }

        return [.. open];
    }

    /// <summary>Sends calls for one bucket to its grain, in one message.</summary>
    public static async Task<BucketReply[]> SendToGrainAsync(RemoteCall[] asks)
    {
        var (grain, call) = (asks[0].Bucket.Grain, asks[0].Call);
        if (asks[0].Inline is not null)
        {
            return await ((ITokenBucketGrain)grain).AskEachAsync(Array.ConvertAll(asks, static ask => ask.Inline!.Value.Wire)).ConfigureAwait(false);
        }

        return asks is [var only]
            ? [await grain.AcquireAsync(call.Permits, new(only.MaxWaitTicks), call.Set.Version, call.Caller).ConfigureAwait(false)]
            : await grain.AcquireEachAsync(Array.ConvertAll(asks, static ask => ask.Call.Permits), call.Set.Version, call.Caller).ConfigureAwait(false);
    }

    /// <summary>Writes calls of one kind as a message.</summary>
    public static BatchWire ToWire(RemoteCall[] asks)
    {
        var (owners, ownerOf, isInline) = (new List<string>(), new int[asks.Length], asks[0].Inline is not null);
        for (var i = 0; i < asks.Length; i++)
        {
            var owner = asks[i].Inline?.Space ?? asks[i].Call.Rule.BucketsId;
            if ((ownerOf[i] = owners.IndexOf(owner)) < 0)
            {
                ownerOf[i] = owners.Count;
                owners.Add(owner);
            }
        }

        return new()
        {
            Owners = [.. isInline ? owners.ConvertAll(BucketGrainKey.OwnerOfInline) : owners],
            OwnerOf = ownerOf,
            Keys = Array.ConvertAll(asks, static ask => ask.Call.Key),
            Permits = isInline ? [] : Array.ConvertAll(asks, static ask => ask.Call.Permits),
            InlineCalls = isInline ? Array.ConvertAll(asks, static ask => ask.Inline!.Value.Wire) : [],

            // No bucket may answer by older rules than its caller has.
            RulesVersion = isInline ? 0 : asks.Max(static ask => ask.Call.Set.Version),
            Callers = Array.Exists(asks, static ask => ask.Call.Caller is not null) ? Array.ConvertAll(asks, static ask => ask.Call.Caller) : [],
            Returns = asks[0].Return is null ? null : Array.ConvertAll(asks, static ask => OpWire.From(ask.Return!)),
        };
    }
}
