using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Storage;

namespace Throttle.Grains.Buckets;

/// <summary>
/// Answers calls that bring their own limit. The limit of the last call becomes a rule, so that the bucket behaves like any other: in its
/// durability, after a loss, and in a move to another silo. A restored bucket keeps its stored limit until a call brings another one.
/// </summary>
internal static class InlineCalls
{
    /// <summary>A call that only loads the bucket.</summary>
    public static InlineCallWire Look { get; } = new() { Action = nameof(InlineAction.Look) };

    /// <summary>Answers calls in their order.</summary>
    public static async ValueTask<BucketReply[]> AnswerAsync(BucketOwner owner, InlineCallWire[] wires, CancellationToken cancellationToken)
    {
        using var open = OpenCall.Begin(owner);
        var (key, calls, replies) = (owner.Key, Array.ConvertAll(wires, wire => Read(owner, wire)), new BucketReply[wires.Length]);
        if (key.Rule is null && calls is [{ Limit: null }, ..]
            && await owner.RunOrJoinLoadAsync(ReadLimitAsync).InTimeAsync(owner.Context.Silo, cancellationToken) is { } error)
        {
            Array.Fill(replies, BucketReply.Failed(error, key.Version));
            return replies;
        }

        // The bucket does not exist before the first call with a limit.
        var first = 0;
        while (first < calls.Length && (key.Rule ??= RuleOf(owner, calls[first].Limit)) is null)
        {
            replies[first++] = new(InlineCall.NoBucket, key.Version);
        }

        if (first == calls.Length)
        {
            return replies;
        }

        var (results, failure) = await owner.ExecuteAsync(
            default, transaction => Array.ConvertAll(calls[first..], call => Run(owner, transaction, call)), cancellationToken);
        for (var i = first; i < calls.Length; i++)
        {
            replies[i] = failure is { } failed && results?[i - first].MustBeStored != false ? failed : results![i - first].Reply;
        }

        return replies;
    }

    /// <summary>Returns the bucket with the limit of a call.</summary>
    public static Bucket ChangeLimit(string space, Bucket bucket, Rule rule, long now)
    {
        if (ReferenceEquals(bucket.Spec, rule.Limit))
        {
            return bucket;
        }

        return rule.OnChange == OnChange.Reset || (bucket.Spec.Kind != rule.Limit.Kind && bucket.IsFresh(now))
            ? bucket.ChangeTo(rule.Limit, OnChange.Reset, now)
            : InlineChange.Apply(space[1..], bucket, rule.Limit, now);
    }

    /// <summary>Checks a call. All calls are checked before the first one runs.</summary>
    private static (LimiterSpec? Limit, InlineOp Op) Read(BucketOwner owner, InlineCallWire call)
    {
        var key = owner.Key;
        if (!key.IsInline)
        {
            throw new ArgumentException($"The bucket '{key.GrainKey}' belongs to a rule; a call with its own limit needs another bucket.", nameof(call));
        }

        PermitCalls.CheckPermits(call.Permits);
        var action = call.ToAction();
        if (call.Limit is null && action is not (InlineAction.Look or InlineAction.Forget))
        {
            throw new ArgumentException($"{action} needs a limit; only {InlineAction.Look} and {InlineAction.Forget} work without one.", nameof(call));
        }

        var limit = call.Limit?.ToSpec();
        return (limit is null || limit == key.Rule?.Limit ? limit : owner.Context.InlineLimits.Of(limit), new(action, call.Permits));
    }

    public static Rule? RuleOf(BucketOwner owner, LimiterSpec? limit)
    {
        if (limit is null)
        {
            return null;
        }

        var space = owner.Key.Name.RuleId[1..];
        return new()
        {
            Id = InlineCall.CountedAs(space),
            Limit = owner.Context.InlineLimits.Of(limit),
            OnChange = OnChange.KeepUse,
            OnError = owner.Context.Silo.Options.FailClosedSpaces.Contains(space) ? OnError.Deny : OnError.Allow,
        };
    }

    /// <summary>Continues with the limit that the bucket had before this activation, unless a call brings one meanwhile.</summary>
    private static async Task ReadLimitAsync(BucketOwner owner)
    {
        var record = await owner.Durable.OpenStorage().ReadAsync();
        await owner.Durable.OpenStorage().RestoreAsync(record, limit: null);
        owner.Key.Rule ??= RuleOf(owner, record?.Limit?.ToSpec());
    }

    private static (BucketReply Reply, bool MustBeStored) Run(BucketOwner owner, BucketTransaction transaction, (LimiterSpec? Limit, InlineOp Op) call)
    {
        var (now, action) = (transaction.Now, call.Op.Action);
        if (call.Limit is not null && call.Limit != owner.Key.Rule!.Limit)
        {
            Follow(owner, RuleOf(owner, call.Limit)!, now);
        }

        if (transaction.CheckRoom(call.Op.Demand) is { } noRoom)
        {
            return (noRoom, false);
        }

        // A refused drain also takes the remaining permits.
        var bucket = owner.Durable.Bucket!;
        var before = action == InlineAction.Drain ? bucket.Peek(0, now).Remaining : 0;
        var decision = bucket.Run(call.Op, now);
        var taken = action == InlineAction.Drain && !decision.IsAllowed ? new Grant(before, now) : decision.Grant;
        var effect = call.Op.EffectOf(decision);
        if (effect is OpEffect.SaveLater or OpEffect.SaveExactlyFirst)
        {
            transaction.Record(PendingChange.Of(effect));
        }

        transaction.StoreBeforeAnswer(taken);
        return (transaction.Reply(decision), effect == OpEffect.SaveExactlyFirst || taken.Permits > 0);
    }

    private static void Follow(BucketOwner owner, Rule rule, long now)
    {
        // Orleans could have collected a full bucket. It therefore continues as a new one would.
        var durable = owner.Durable;
        owner.Key.Rule = durable.Bucket!.IsFresh(now) ? rule with { OnChange = OnChange.Reset } : rule;
        durable.Adapt(now);
        durable.PresumeAgain(now);
    }
}
