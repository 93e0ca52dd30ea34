using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Throttle.Client.Rules;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Time;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// The way from this process to any bucket of the cluster. A call takes the first step that can answer it: the bucket itself if it is in this
/// process; prefetched permits; the <see cref="SiloLane"/> to the silo that answered last; the bucket's grain. Safe for concurrent use.
/// </summary>
/// <remarks><see cref="CallFailures"/> describes how failed calls are handled.</remarks>
internal sealed partial class Dispatcher(
    IGrainFactory factory,
    IOptions<ThrottleClientOptions> options,
    ClusterRules rules,
    ClusterFormat format,
    GrainCalls calls,
    BatchCalls batches,
    Prefetcher prefetcher,
    IOwnedBuckets? owned = null,
    ILocalSilo? silo = null)
{
    // For fewer calls, single messages are cheaper than a batch, which takes one message more.
    private const int LeastTogether = 4;

    private readonly RecentCache<(int Silo, bool IsInline), SiloLane> _lanes = new(4096);

    public GrainCache Grains { get; } = new(factory, options.Value.MaxCachedGrains);

    /// <summary>Answers a call without a message, if possible.</summary>
    /// <param name="call">The call.</param>
    /// <param name="clock">The time for a rule without buckets.</param>
    /// <param name="decision">The answer, when true is returned.</param>
    /// <param name="bucket">Null if the answer needed neither a grain nor prefetched permits.</param>
    /// <param name="source">The supply that has answered, and its earlier <see cref="Core.Prefetching.PermitSupply.Reports"/>.</param>
    public bool TryAcquire(in BucketCall call, MonotonicClock clock, out LimiterDecision decision, out KnownBucket? bucket, out (BucketSupply? Supply, long Reports) source)
    {
        (decision, bucket, source) = (default, null, default);
        if (owned?.TryAcquire(call, out decision) == true || TryAnswerWithoutBucket(call, clock, out decision))
        {
            return true;
        }

        bucket = Grains.Find(call);
        source = bucket.Supply is { } supply ? (supply, supply.Reports) : default;
        return prefetcher.TryAcquire(bucket, call, out decision);
    }

    /// <inheritdoc cref="ILocalSilo.TryAcquireAll"/>
    public bool TryAcquireAll(ReadOnlySpan<BucketCall> request, Span<Answer<LimiterDecision>> answers, bool withShadows) =>
        silo?.TryAcquireAll(request, answers, withShadows) == true;

    /// <summary>Answers if the rule has no buckets, so that nobody keeps anything about the key.</summary>
    public static bool TryAnswerWithoutBucket(in BucketCall call, MonotonicClock clock, out LimiterDecision decision)
    {
        var limit = call.Rule.Limit;
        decision = limit.HasBuckets ? default : Bucket.Create(limit, clock.Now).Acquire(call.Permits, clock.Now);
        return !limit.HasBuckets;
    }

    /// <summary>Answers one call.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Answer<LimiterDecision>> AskAsync(BucketAsk ask)
    {
        await AskSiloAsync(ask.Bucket.Owner, [ask]).ConfigureAwait(false);
        return ask.Answer!.Value;
    }

    /// <summary>Answers calls of one kind. The list has the first call to each bucket.</summary>
    public Task AskAsync(List<BucketAsk> firsts) =>
        Task.WhenAll(firsts.GroupBy(static ask => ask.Bucket.Owner).Select(group => AskSiloAsync(group.Key, [.. group]).AsTask()));

    /// <summary>Returns the unanswered calls that pass a test, for each bucket up to the first that does not.</summary>
    private static BucketAsk[] OpenOf(BucketAsk[] firsts, Predicate<BucketAsk> fits)
    {
        var open = new List<BucketAsk>(firsts.Length);
        foreach (var first in firsts)
        {
            for (var ask = first.FirstOpen; ask is not null && fits(ask); ask = ask.Next?.FirstOpen)
            {
                open.Add(ask);
            }
        }

        return [.. open];
    }

    private static void Fail(BucketAsk[] asks, Failure error) => Array.ForEach(asks, ask => ask.Answer = Answer<LimiterDecision>.Failed(error));

    private SiloLane LaneTo(int owner, BucketAsk ask) =>
        _lanes.Find((owner, ask.Inline is not null)) ?? _lanes.Add((owner, ask.Inline is not null), new(owner, batches, calls, options.Value));

    /// <summary>Answers the calls to buckets that one silo has answered for, or to those whose owner is unknown.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AskSiloAsync(int owner, BucketAsk[] firsts)
    {
        if (calls.IsUnreachable(firsts[0].Bucket))
        {
            Fail(OpenOf(firsts, static _ => true), Failure.Of(FailureReason.OwnerUnreachable));
            return;
        }

        var deadline = calls.Deadline(CancellationToken.None).Token;
        var lane = owner == 0 || silo?.Is(owner) == true ? null : LaneTo(owner, firsts[0]);
        var isAlone = firsts is [{ Next: null, MayBeImmediate: true }] && lane?.TryGoAlone() == true;
        if (lane is not null && !isAlone && OpenOf(firsts, static ask => ask.MayBeImmediate) is { Length: > 0 } asks)
        {
            Accept(asks, await lane.AskAsync(asks, deadline).ConfigureAwait(false));
            firsts = Array.FindAll(firsts, static ask => ask.FirstOpen is not null);
        }

        if (firsts.Length == 1)
        {
            await AskUnlessOverloadedAsync(owner, firsts, deadline).ConfigureAwait(false);
        }
        else if (firsts.Length > 1)
        {
            await AskEachRuleAsync(owner, firsts, deadline).ConfigureAwait(false);
        }

        (isAlone ? lane : null)?.EndAlone();
    }

    private Task AskEachRuleAsync(int owner, BucketAsk[] firsts, CancellationToken deadline) => Task.WhenAll(
        firsts.GroupBy(static ask => ask.Whose, StringComparer.Ordinal).Select(group => AskUnlessOverloadedAsync(owner, [.. group], deadline).AsTask()));

    /// <summary>Asks grains of one rule, unless they have more calls than they can answer in time. Returns are never shed.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AskUnlessOverloadedAsync(int owner, BucketAsk[] firsts, CancellationToken deadline)
    {
        var load = firsts[0].Return is null ? calls.LoadOf(firsts[0].Whose) : null;
        long startedAt = 0;
        if (load?.TryBegin(out startedAt, firsts.Length) == false)
        {
            await Task.WhenAll(firsts.Select(first => ShedAsync(first, deadline))).ConfigureAwait(false);
            return;
        }

        var isWorthABatch = load is null || (firsts.Length >= LeastTogether && silo?.Is(owner) != true);
        if (isWorthABatch && OpenOf(firsts, static ask => ask.FitsBatch) is { Length: >= LeastTogether } asks)
        {
            Accept(asks, await batches.AskAsync(asks, immediateAt: null, deadline).ConfigureAwait(false));
        }

        // The calls run at the same time, although they are awaited one by one.
        foreach (var asking in Array.ConvertAll(firsts, first => AskGrainAsync(first, deadline)))
        {
            await asking.ConfigureAwait(false);
        }

        load?.End(startedAt, Array.Exists(firsts, static ask => ask.Answer is { IsAnswered: true }), firsts.Length);
    }

    /// <summary>Fails the calls to a bucket, unless it is spent: <c>on-error</c> would let its callers pass.</summary>
    private async Task ShedAsync(BucketAsk first, CancellationToken deadline)
    {
        if (await IsSpentAsync(first.FirstOpen!, deadline).ConfigureAwait(false))
        {
            await AskGrainAsync(first, deadline).ConfigureAwait(false);
        }
        else
        {
            Fail(OpenOf([first], static _ => true), calls.ExplainOverload(first.Whose));
        }
    }

    /// <summary>Whether a bucket in the memory of its silo may have too few permits for a call. Looking needs neither an activation nor storage.</summary>
    private async ValueTask<bool> IsSpentAsync(BucketAsk ask, CancellationToken deadline)
    {
        var look = new BucketAsk(ask.Bucket, ask.Call with { Permits = 0 })
        {
            Inline = ask.Inline is { } inline ? (inline.Space, inline.Wire with { Permits = 0, Action = null }) : null,
        };
        return (await LaneTo(ask.Bucket.Owner, look).AskAsync([look], deadline).ConfigureAwait(false))[0] is var reply
            && reply is { Status: BucketStatus.Answered } or { Status: BucketStatus.Unasked, Owner: not 0 }
            && reply.Remaining < ask.Call.Permits;
    }

    /// <summary>Takes the replies to a batch. The grains are asked for those that are missing.</summary>
    private void Accept(BucketAsk[] asks, ReadOnlySpan<BucketReply> replies)
    {
        for (var i = 0; i < asks.Length; i++)
        {
            if (replies[i].Status is not (BucketStatus.Stale or BucketStatus.Unasked))
            {
                Accept(asks[i], replies[i]);
            }
        }
    }

    private void Accept(BucketAsk ask, in BucketReply reply)
    {
        var answer = reply.ToAnswer();
        ask.Bucket.Learn(reply);
        calls.Check(ask.Bucket, answer.Error);
        Notice(ask.Call, reply.RulesVersion);
        if (ask.Return is not null)
        {
            ask.Bucket.Supply?.ForgetRefusal();
        }

        ask.Answer = prefetcher.Learn(ask.Bucket, ask.Call.Permits, answer);
    }
}
