using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;
using Throttle.Grains.Interfaces;

namespace Throttle.Client.Buckets;

/// <summary>Buckets that are grains of a cluster, and whose limits come with the calls.</summary>
/// <remarks>
/// <see cref="CallFailures"/> describes how failed calls are handled. These calls have no rule and no <c>on-error</c>, so the caller
/// receives the reason instead. A cancelled call may have taken effect all the same.
/// </remarks>
internal sealed class ClusterInlineLimits(Dispatcher dispatcher, ClusterThrottle throttle, IOwnedBuckets? owned = null) : IInlineLimits
{
    private readonly CheckedLimits<LimitWire> _limits = new(LimitWire.From);
    private readonly InlineUsage _usage = new(throttle.Usage);

    /// <inheritdoc/>
    /// <remarks>This works only if the bucket is in this process.</remarks>
    public bool TryAsk(in InlineCall call, out LimiterDecision decision)
    {
        call.CheckNumbers();
        if (owned is null || !owned.TryAsk(call, out decision))
        {
            decision = default;
            return false;
        }

        _usage.Count(call, decision);
        return true;
    }

    public ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Check(call);
        var asking = AskOwnerAsync(call);
        return cancellationToken.CanBeCanceled ? new(asking.AsTask().WaitAsync(cancellationToken)) : asking;
    }

    public async ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(calls);
        cancellationToken.ThrowIfCancellationRequested();
        Array.ForEach(calls, Check);
        var answers = new Answer<LimiterDecision>[calls.Length];
        var batch = new CallBatch(dispatcher, answers);
        for (var i = 0; i < calls.Length; i++)
        {
            var name = dispatcher.Grains.NameOf(calls[i]);
            if (owned is not null && !batch.Has(name) && owned.TryAsk(calls[i], out var decision))
            {
                answers[i] = new(decision);
            }
            else
            {
                batch.Add(name, AskOf(calls[i], i));
            }
        }

        await batch.SendAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        for (var i = 0; i < calls.Length; i++)
        {
            _usage.Count(calls[i], answers[i]);
        }

        return answers;
    }

    private void Check(InlineCall call)
    {
        call.CheckNumbers();
        call.CheckNames();
        _ = LimitOf(call);
    }

    private LimitWire? LimitOf(in InlineCall call) => call.Limit is null ? null : _limits.Of(call.Limit);

    private RemoteCall AskOf(in InlineCall call, int place) => new(dispatcher.Grains.Find(call), new() { Key = call.Key, Permits = call.Permits })
    {
        Place = place,
        Inline = (call.Space, InlineCallWire.From(call, LimitOf(call))),
    };

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<Answer<LimiterDecision>> AskOwnerAsync(InlineCall call)
    {
        var answer = await dispatcher.AskAsync(AskOf(call, 0)).ConfigureAwait(false);
        _usage.Count(call, answer);
        return answer;
    }
}
