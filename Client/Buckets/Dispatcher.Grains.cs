using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Engine;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;
using Throttle.Grains.Interfaces.Operations;

namespace Throttle.Client.Buckets;

/// <content>The last step: a message to one bucket's grain.</content>
internal sealed partial class Dispatcher
{
    // Bounds the memory and the messages that an outage causes.
    private const int MaxRepeating = 10_000;

    private int _repeating;

    /// <summary>Runs an operation. Only one that takes permits can be shed.</summary>
    public async ValueTask<Answer<TResult>> RunAsync<TResult>(BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        if ((format.Has(ClusterFormat.RequestLife) ? op : OpRows.InSecondFormat(op)) is not { } readable)
        {
            return await SecondFormat.RunAsync(this, call, op, cancellationToken).ConfigureAwait(false);
        }

        var ask = new RemoteCall(Find(call), call);
        var (_, load) = op is AcquireOnceOp { Given: null } ? await AdmitAsync([ask], calls.Deadline(CancellationToken.None).Token).ConfigureAwait(false) : default;
        var answer = Answer<TResult>.Stale;
        try
        {
            answer = ask.Answer?.Without<TResult>() ?? await RunAsync(ask.Bucket, call, readable, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            load.End(answer.IsAnswered);
        }

        if (op is WithdrawOp && answer.Error is not null && call.Rule.IsPersisted())
        {
            RepeatAsync(call, readable).Ignore();
        }

        return answer;
    }

    /// <summary>Updates the rules of this process after a bucket has reported that it has others.</summary>
    /// <returns>Whether the caller's rules are no longer in force, so that it should match its request again.</returns>
    public async ValueTask<bool> IsOutdatedAsync(BucketCall call, long rulesVersion, CancellationToken cancellationToken)
    {
        await rules.EnsureAsync(rulesVersion, cancellationToken).ConfigureAwait(false);
        return !ReferenceEquals(rules.Current, call.Set);
    }

    /// <summary>Repeats an operation that has failed, for longer than a lost owner needs to be replaced.</summary>
    private async Task RepeatAsync<TResult>(BucketCall call, IBucketOp<TResult> op)
    {
        var isOpen = Interlocked.Increment(ref _repeating) <= MaxRepeating;
        try
        {
            for (var seconds = 1; isOpen && seconds <= 16; seconds *= 2)
            {
                await Task.Delay(TimeSpan.FromSeconds(seconds), calls.Time, CancellationToken.None).ConfigureAwait(false);
                isOpen = await calls.MayRepeatAsync(1, CancellationToken.None).ConfigureAwait(false)
                    && (await RunAsync(Find(call), call, op, CancellationToken.None).ConfigureAwait(false)).Error is not null;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _repeating);
        }
    }

    private KnownBucket Find(in BucketCall call) => call.IsToResting ? new(Grains.OfResting(call)) : Grains.Find(call);

    private async ValueTask<Answer<TResult>> RunAsync<TResult>(KnownBucket bucket, BucketCall call, IBucketOp<TResult> op, CancellationToken cancellationToken)
    {
        var messages = 0;
        var (reply, error) = await calls.CallAsync(
            bucket, call.Rule.Id, OpWire.From(op), SendAsync, op.IsRepeatable ? CallRepeat.Always : CallRepeat.Never, cancellationToken).ConfigureAwait(false);
        Notice(call, reply.RulesVersion);
        if (op is not PrefetchOp)
        {
            // The operation may have made permits available.
            bucket.Prefetch?.ForgetRefusal();
        }

        var answer = error is null ? reply.ToAnswer(op) : Answer<TResult>.Failed(error);
        return messages > 1 && answer is { IsAnswered: true, Value: OnceAnswer once } ? new((TResult)(object)(once with { WasResent = true })) : answer;

        async ValueTask<OpReply> SendAsync(OpWire wire, CancellationToken deadline)
        {
            messages++;
            var sent = await bucket.Grain.RunAsync(wire, call.Set.Version, call.Caller, deadline).ConfigureAwait(false);
            return sent.Status != BucketStatus.Stale || call.IsToResting || await IsOutdatedAsync(call, sent.RulesVersion, deadline).ConfigureAwait(false)
                ? sent
                : throw GrainCalls.RulesDiffer();
        }
    }

    /// <summary>Makes the unanswered calls to one bucket. Calls in a row by the same plan share a message.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AskGrainAsync(RemoteCall first, CancellationToken deadline)
    {
        for (var ask = first.FirstOpen; ask is not null; ask = ask.FirstOpen)
        {
            if (ask.Return is { } op)
            {
                var returned = await RunAsync(ask.Call, op, CancellationToken.None).ConfigureAwait(false);
                ask.Answer = returned.IsAnswered ? new(returned.Value.Present) : returned.Without<LimiterDecision>();
                continue;
            }

            var asks = ask.Next is null ? [ask] : RowOf(ask);
            var repeat = Array.Exists(asks, static each => each.Repeat == CallRepeat.Never) ? CallRepeat.Never : CallRepeat.AfterLoss;
            var (_, error) = await calls.CallAsync(
                ask.Whose, (Self: this, Asks: asks), static (asked, token) => asked.Self.AttemptAsync(asked.Asks, token), repeat, deadline, CancellationToken.None)
                .ConfigureAwait(false);
            if (error is not null)
            {
                calls.Check(ask.Bucket, error);
                Fail(OpenOf([ask], static _ => true), error);
            }
        }

        static RemoteCall[] RowOf(RemoteCall ask) => OpenOf([ask], other => other.Call.Caller == ask.Call.Caller);
    }

    /// <summary>Sends one message. The deadline stays here, because a call that takes permits must not be cancelled on its way.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> AttemptAsync(RemoteCall[] asks, CancellationToken deadline)
    {
        deadline.ThrowIfCancellationRequested();
        var replies = await UntilOrGiveBackAsync(asks, deadline).ConfigureAwait(false);

        // The bucket's rules differ for all of these calls, or for none.
        if (replies[0].Status == BucketStatus.Stale && !await IsOutdatedAsync(asks[0].Call, replies[0].RulesVersion, deadline).ConfigureAwait(false))
        {
            throw GrainCalls.RulesDiffer();
        }

        for (var i = 0; i < asks.Length; i++)
        {
            Accept(asks[i], replies[i]);
        }

        return true;
    }

    private static async Task<BucketReply[]> SendAsync(RemoteCall[] asks) => asks[0] switch
    {
        { Inline: null, Call: var call } only when asks.Length == 1 =>
            [await only.Bucket.Grain.AcquireAsync(call.Permits, new(only.MaxWaitTicks), call.Set.Version, call.Caller, CancellationToken.None).ConfigureAwait(false)],
        { Inline: not null, Bucket.Grain: ITokenBucketGrain grain } =>
            await grain.AskEachAsync(Array.ConvertAll(asks, static ask => ask.Inline!.Value.Wire), CancellationToken.None).ConfigureAwait(false),
        var first => await first.Bucket.Grain.AcquireEachAsync(
            Array.ConvertAll(asks, static ask => ask.Call.Permits), first.Call.Set.Version, first.Call.Caller, CancellationToken.None).ConfigureAwait(false),
    };

    /// <summary>Waits for replies until the deadline. Permits of a balance that are granted later go back, because they never refill.</summary>
    private async Task<BucketReply[]> UntilOrGiveBackAsync(RemoteCall[] asks, CancellationToken deadline)
    {
        var asking = SendAsync(asks);
        try
        {
            return await asking.WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            GiveBackLateAsync().Ignore();
            throw;
        }

        async Task GiveBackLateAsync() => await Task.WhenAll((await asking.ConfigureAwait(false)).Where(reply => reply.Permits > 0 && asks[0].MaySpendBalance)
            .Select(reply => RunAsync(asks[0].Call, ReturnOp.Of(reply.ToAnswer().Value), CancellationToken.None).AsTask())).ConfigureAwait(false);
    }

    /// <summary>Fetches newer rules in the background if a bucket answered by a newer version than the caller's.</summary>
    private void Notice(in BucketCall call, long rulesVersion)
    {
        if (rulesVersion > call.Set?.Version)
        {
            rules.Expect(rulesVersion);
        }
    }
}
