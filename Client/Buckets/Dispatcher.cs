using System.Runtime.CompilerServices;
using Microsoft.Extensions.Options;
using Throttle.Core;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>
/// Sends calls to the buckets of the cluster: in a <see cref="SiloBatcher"/> to the silo of their shard, or else to the bucket's grain. Safe for
/// concurrent use.
/// </summary>
/// <remarks><see cref="CallFailures"/> describes how failed calls are handled.</remarks>
internal sealed class Dispatcher(
    IGrainFactory factory,
    IOptions<ThrottleClientOptions> options,
    OpCalls ops,
    GrainCalls calls,
    BatchCalls batches,
    Prefetcher prefetcher,
    LateGrants late,
    ShardOwners owners,
    ILocalSilo? silo = null)
{
    public const int UnknownSilo = 0;

    private readonly RecentCache<(int Silo, bool IsInline, string? Whose), SiloBatcher> _batchers = new(4096);
    private BulkTurns? _turns;

    public OpCalls Ops => ops;

    public LateGrants Late => late;

    public GrainCache Grains { get; } = new(factory, options.Value.MaxCachedGrains, silo, owners);

    public FairAnswers Fair { get; } = new(options.Value.IsSingleThreaded ? null : silo);

    private BulkTurns Turns =>
        _turns ?? LazyInitializer.EnsureInitialized(ref _turns, () => new(AskSilosAsync, calls.Time, 250 * Environment.ProcessorCount));

    /// <summary>Answers one call.</summary>
    public ValueTask<Answer<LimiterDecision>> AskAsync(RemoteCall ask) => Fair.PassAsync(AskOneAsync(ask), ask.Bucket);

    /// <summary>Answers calls of one kind. The list has the first call to each bucket.</summary>
    public Task AskAsync(List<RemoteCall> firsts, bool isSingle) => Fair.PassAsync(Turns.SendAsync(firsts, isSingle), firsts);

    /// <summary>Runs an operation. Only one that takes permits can be shed.</summary>
    public ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var bucket = call.IsToResting ? new(Grains.OfResting(call)) : Grains.Find(call);
        var running = AdmitAndRunAsync(new(bucket, call), op, cancellationToken);
        return Fair.PassAsync(running, bucket);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Answer<LimiterDecision>> AskOneAsync(RemoteCall ask)
    {
        await AskSiloAsync(ask.Bucket.Owner, [ask]).ConfigureAwait(false);
        var answer = ask.Answer!.Value;
        if (answer.Error is not null)
        {
            late.NoteFailure(ask);
        }

        return answer;
    }

    private Task AskSilosAsync(List<RemoteCall> firsts) =>
        Task.WhenAll(firsts.GroupBy(static ask => ask.Bucket.Owner).Select(group => AskSiloAsync(group.Key, [.. group]).AsTask()));

    private async ValueTask<Answer<TResult>> AdmitAndRunAsync<TResult>(
        RemoteCall ask, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var (answer, load) = (Answer<TResult>.Stale, default(Admission));
        if (op is AcquireOnceOp { Given: null })
        {
            (_, load) = await AdmitAsync([ask], calls.Deadline(CancellationToken.None).Token).ConfigureAwait(false);
        }

        try
        {
            answer = ask.Answer?.Without<TResult>()
                ?? await ops.RunAsync(ask.Bucket, ask.Call, op, cancellationToken).ConfigureAwait(false);
            return answer;
        }
        finally
        {
            load.End(answer.IsAnswered);
        }
    }

    /// <summary>Fails all unanswered calls to some buckets.</summary>
    private static void Fail(RemoteCall[] firsts, Failure error) =>
        Array.ForEach(RemoteCall.OpenOf(firsts, static _ => true), ask => ask.Answer = Answer<LimiterDecision>.Failed(error));

    /// <summary>Calls that may wait for an activation or for storage share messages only within their rule.</summary>
    private SiloBatcher BatcherFor(int owner, RemoteCall ask, bool isImmediate = true) =>
        (owner, ask.Inline is not null, isImmediate ? null : ask.Whose) is var name && _batchers.Find(name) is { } known
            ? known
            : _batchers.Add(name, new(owner, isImmediate, batches, calls, options.Value));

    private bool IsRemote(int owner) => owner != UnknownSilo && silo?.Is(owner) != true;

    /// <summary>Answers the calls to the shards of one silo, or to those whose silo is unknown.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AskSiloAsync(int owner, RemoteCall[] firsts)
    {
        var isUnreachable = calls.IsUnreachable(firsts[0].Bucket);
        if (isUnreachable && firsts[0].Return is null)
        {
            Fail(firsts, Failure.Of(FailureReason.OwnerUnreachable));
            return;
        }

        var deadline = calls.Deadline(CancellationToken.None).Token;
        if (isUnreachable)
        {
            // A single return fails at once, too, but is sent later.
            await AskRuleAsync(owner, firsts, from: CallRoute.Grain, deadline).ConfigureAwait(false);
            return;
        }

        var isRemote = IsRemote(owner);
        var route = CallRoutes.Choose(firsts, isRemote);
        if (route == CallRoute.Bypass)
        {
            var batcher = BatcherFor(owner, firsts[0]);
            if (batcher.TryBypass())
            {
                await AskRuleAsync(owner, firsts, from: CallRoute.Grain, deadline).ConfigureAwait(false);
                batcher.EndBypass();
                return;
            }

            route = CallRoutes.Choose(firsts, isRemote, from: CallRoute.Immediate);
        }

        if (route == CallRoute.Immediate)
        {
            var asks = CallRoutes.CallsOn(route, firsts);
            Accept(asks, await BatcherFor(owner, asks[0]).AskAsync(asks, deadline).ConfigureAwait(false));
            firsts = Array.FindAll(firsts, static ask => ask.FirstOpen is not null);
        }

        await AskEachRuleAsync(owner, firsts, deadline).ConfigureAwait(false);
    }

    private ValueTask AskEachRuleAsync(int owner, RemoteCall[] firsts, CancellationToken deadline) => firsts.Length switch
    {
        0 => default,
        1 => AskRuleAsync(owner, firsts, from: CallRoute.Shared, deadline),
        _ => new(AskSeveralRulesAsync(owner, firsts, deadline)),
    };

    private Task AskSeveralRulesAsync(int owner, RemoteCall[] firsts, CancellationToken deadline)
    {
        var rules = firsts.GroupBy(static ask => ask.Whose, StringComparer.Ordinal);
        return Task.WhenAll(rules.Select(rule => AskRuleAsync(owner, [.. rule], from: CallRoute.Shared, deadline).AsTask()));
    }

    /// <summary>Asks grains of one rule, unless they have more calls than they can answer in time. Returns are never shed.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AskRuleAsync(int owner, RemoteCall[] firsts, CallRoute from, CancellationToken deadline)
    {
        var load = default(Admission);
        if (firsts[0].Return is null)
        {
            (firsts, load) = await AdmitAsync(firsts, deadline).ConfigureAwait(false);
        }

        var route = CallRoutes.Choose(firsts, IsRemote(owner), from);
        if (route == CallRoute.Shared)
        {
            var asks = CallRoutes.CallsOn(route, firsts);
            Accept(asks, await BatcherFor(owner, asks[0], isImmediate: false).AskAsync(asks, deadline).ConfigureAwait(false));
        }
        else if (route == CallRoute.Split)
        {
            var asks = CallRoutes.CallsOn(route, firsts);
            Accept(asks, await batches.AskAsync(asks, UnknownSilo, isImmediate: false, deadline).ConfigureAwait(false));
            ops.EndFailedLeases(asks);
        }

        // The calls run at the same time, although they are awaited one by one.
        foreach (var asking in Array.ConvertAll(firsts, first => AskGrainAsync(first, deadline)))
        {
            await asking.ConfigureAwait(false);
        }

        load.End(Array.Exists(firsts, static ask => ask.Answer is { IsAnswered: true }));
    }

    /// <summary>
    /// Sheds load: fails calls to the buckets of one rule while these have more than they can answer in time. A call to a spent bucket is still
    /// sent, because <c>on-error</c> would let it pass.
    /// </summary>
    /// <returns>The calls to send, and their part of the load, which the caller must end.</returns>
    private async ValueTask<(RemoteCall[] Firsts, Admission Load)> AdmitAsync(RemoteCall[] firsts, CancellationToken deadline)
    {
        var load = calls.LoadOf(firsts[0].Whose);
        return load.TryBegin(out var startedAt, firsts.Length)
            ? (firsts, new(load, startedAt, firsts.Length))
            : ([.. (await Task.WhenAll(firsts.Select(first => ShedAsync(first, deadline))).ConfigureAwait(false)).OfType<RemoteCall>()], default);
    }

    /// <returns>The call, if it is sent all the same.</returns>
    private async Task<RemoteCall?> ShedAsync(RemoteCall first, CancellationToken deadline)
    {
        if (await IsSpentAsync(first.FirstOpen!, deadline).ConfigureAwait(false))
        {
            return first;
        }

        Fail([first], calls.ExplainOverload(first.Whose));
        return null;
    }

    /// <summary>Whether a bucket in the memory of its silo may have too few permits for a call. Looking needs neither an activation nor storage.</summary>
    private async ValueTask<bool> IsSpentAsync(RemoteCall ask, CancellationToken deadline)
    {
        var look = new RemoteCall(ask.Bucket, ask.Call with { Permits = 0 })
        {
            Inline = ask.Inline is { } inline ? (inline.Space, inline.Wire with { Permits = 0, Action = null }) : null,
        };
        return (await BatcherFor(ask.Bucket.Owner, look).AskAsync([look], deadline).ConfigureAwait(false))[0] is var reply
            && reply is { Status: BucketStatus.Answered } or { Status: BucketStatus.Unasked, Owner: not 0 }
            && reply.Remaining < ask.Call.Permits;
    }

    /// <summary>Makes the unanswered calls to one bucket. Calls in a row by the same plan share a message.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AskGrainAsync(RemoteCall first, CancellationToken deadline)
    {
        for (var ask = first.FirstOpen; ask is not null; ask = ask.FirstOpen)
        {
            if (ask.Return is { } op)
            {
                var returned = await ops.RunAsync(ask.Bucket, ask.Call, op, CancellationToken.None).ConfigureAwait(false);
                ask.Answer = returned.IsAnswered ? new(returned.Value.Present) : returned.Without<LimiterDecision>();
                continue;
            }

            if (await calls.IsAwayAsync(ask.Bucket).ConfigureAwait(false))
            {
                Fail([ask], Failure.Of(FailureReason.OwnerUnreachable));
                return;
            }

            var asks = ask.Next is null ? [ask] : RowOf(ask);
            var repeat = Array.Exists(asks, static each => each.Repeat == CallRepeat.Never) ? CallRepeat.Never : CallRepeat.AfterLoss;
            var (_, error) = await calls.CallAsync(
                ask.Whose, (Self: this, Asks: asks), static (asked, token) => asked.Self.AttemptAsync(asked.Asks, token), repeat, deadline, default)
                .ConfigureAwait(false);
            if (error is not null)
            {
                calls.Check(ask.Bucket, error);
                Fail([ask], error);
            }
        }

        static RemoteCall[] RowOf(RemoteCall ask) => RemoteCall.OpenOf([ask], other => other.Call.Caller == ask.Call.Caller);
    }

    /// <summary>Sends one message. The deadline stays here, because a call that takes permits must not be cancelled on its way.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> AttemptAsync(RemoteCall[] asks, CancellationToken deadline)
    {
        deadline.ThrowIfCancellationRequested();
        var asking = silo?.TryAskWithoutGrainAsync(asks) ?? RemoteCall.SendToGrainAsync(asks);
        RemoteCall.NoteMessage(asks, asking);
        await ((Task)asking.WaitAsync(deadline)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!asking.IsCompleted)
        {
            asking.Ignore();
            throw new OperationCanceledException(deadline);
        }

        // The bucket's rules differ for all of these calls, or for none.
        var replies = await asking.ConfigureAwait(false);
        if (replies[0].Status == BucketStatus.Stale && !await ops.IsOutdatedAsync(asks[0].Call, replies[0].RulesVersion, deadline).ConfigureAwait(false))
        {
            throw GrainCalls.RulesDiffer();
        }

        for (var i = 0; i < asks.Length; i++)
        {
            Accept(asks[i], replies[i]);
        }

        return true;
    }

    /// <summary>Takes the replies to a batch. The grains are asked for those that are missing.</summary>
    private void Accept(RemoteCall[] asks, ReadOnlySpan<BucketReply> replies)
    {
        for (var i = 0; i < asks.Length; i++)
        {
            if (replies[i].Status is not (BucketStatus.Stale or BucketStatus.Unasked))
            {
                Accept(asks[i], replies[i]);
            }
        }
    }

    private void Accept(RemoteCall ask, in BucketReply reply)
    {
        var answer = reply.ToAnswer();
        ask.Bucket.Learn(reply);
        calls.Check(ask.Bucket, answer.Error);
        ops.Notice(ask.Call, reply.RulesVersion);
        if (ask.Return is not null)
        {
            ask.Bucket.Prefetch?.ForgetRefusal();
        }

        ask.Answer = prefetcher.Learn(ask.Bucket, ask.Call.Permits, answer);
    }

    private readonly record struct Admission(CallLoad? Load, long StartedAt, int Buckets)
    {
        public void End(bool isAnswered) => Load?.End(StartedAt, isAnswered, Buckets);
    }
}
