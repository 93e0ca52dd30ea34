using Throttle.Core.Buckets;
using Throttle.Core.Failures;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;

namespace Throttle.Replicas;

/// <summary>The inline limits of a replica's cluster. A call waits for a join that is under way.</summary>
internal sealed class ReplicaInlineLimits(Replica replica) : IInlineLimits
{
    private static readonly Answer<LimiterDecision> Alone = Answer<LimiterDecision>.Failed(Failure.Of(FailureReason.NotConnected));

    public bool TryAsk(in InlineCall call, out LimiterDecision decision)
    {
        decision = default;
        return replica.Silo?.Find<IInlineLimits>() is { } limits && limits.TryAsk(call, out decision);
    }

    public async ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default)
    {
        var limits = await replica.FindAsync<IInlineLimits>(cancellationToken).ConfigureAwait(false);
        return limits is null ? Alone : await limits.AskAsync(call, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default)
    {
        var limits = await replica.FindAsync<IInlineLimits>(cancellationToken).ConfigureAwait(false);
        return limits is null ? Array.ConvertAll(calls, _ => Alone) : await limits.AskEachAsync(calls, cancellationToken).ConfigureAwait(false);
    }
}
