using Throttle.Client.Buckets;
using Throttle.Core.Buckets;
using Throttle.Core.Engine;
using Throttle.Core.Inline;
using Throttle.Core.Limiters;

namespace Throttle.Client;

/// <summary>Lets inline calls wait for the connection to the cluster, as <see cref="StartingThrottle"/> does for rules.</summary>
internal sealed class StartingInlineLimits(ClusterInlineLimits limits, ClusterThrottle throttle) : IInlineLimits
{
    private static readonly Answer<LimiterDecision> NotConnected = Answer<LimiterDecision>.Failed(StartingThrottle.NotConnected);

    bool IInlineLimits.HaveOlderOwner => ((IBuckets)throttle.Buckets).HaveOlderOwner;

    public bool TryAsk(in InlineCall call, out LimiterDecision decision) => limits.TryAsk(call, out decision);

    public ValueTask<Answer<LimiterDecision>> AskAsync(InlineCall call, CancellationToken cancellationToken = default) =>
        throttle.Starting.IsReady ? limits.AskAsync(call, cancellationToken) : AskWhenReadyAsync(call, cancellationToken);

    public async ValueTask<Answer<LimiterDecision>[]> AskEachAsync(InlineCall[] calls, CancellationToken cancellationToken = default) =>
        await throttle.Starting.IsReadyAsync(cancellationToken).ConfigureAwait(false)
            ? await limits.AskEachAsync(calls, cancellationToken).ConfigureAwait(false)
            : Array.ConvertAll(calls, _ => NotConnected);

    private async ValueTask<Answer<LimiterDecision>> AskWhenReadyAsync(InlineCall call, CancellationToken cancellationToken) =>
        await throttle.Starting.IsReadyAsync(cancellationToken).ConfigureAwait(false) ? await limits.AskAsync(call, cancellationToken).ConfigureAwait(false) : NotConnected;
}
