using System.Diagnostics.CodeAnalysis;
using Throttle.Core.Buckets;
using Throttle.Core.Failures;

namespace Throttle.Core;

/// <summary>
/// A throttle that passes every call on to another one. Derive from it and override single methods, for example to count or to log.
/// </summary>
public abstract class DelegatingThrottle : IThrottle
{
    /// <inheritdoc/>
    public virtual bool AnswersAtOnce => Inner.AnswersAtOnce;

    /// <inheritdoc/>
    public virtual ICallSpacing Spacing => Inner.Spacing;

    internal IThrottle Decorated => Inner;

    /// <summary>The throttle that receives the calls.</summary>
    protected abstract IThrottle Inner { get; }

    /// <inheritdoc/>
    public virtual ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        Inner.AcquireAsync(request, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        Inner.ReserveAsync(request, cancellationToken);

    /// <inheritdoc/>
    public virtual bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision) =>
        Inner.TryReserve(request, out decision);

    /// <inheritdoc/>
    public virtual ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(
        IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken = default) =>
        Inner.ReserveEachAsync(requests, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default) =>
        Inner.PeekAsync(request, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default) =>
        Inner.ReturnAsync(decision, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<Decision> ReturnAsync(
        ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default) =>
        Inner.ReturnAsync(request, at, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default) =>
        Inner.SettleAsync(hold, cost, attributes, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default) =>
        Inner.PauseAsync(request, duration, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<bool> EndLeaseAsync(string lease, CancellationToken cancellationToken = default) =>
        Inner.EndLeaseAsync(lease, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<DateTimeOffset?> RenewLeaseAsync(string lease, CancellationToken cancellationToken = default) =>
        Inner.RenewLeaseAsync(lease, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<RuleDecision?> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default) =>
        Inner.InspectAsync(ruleId, key, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<Answer<TResult>?> RunAsync<TResult>(
        string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default) =>
        Inner.RunAsync(ruleId, key, op, cancellationToken);

    /// <inheritdoc/>
    public virtual ValueTask<Failure?> CheckHealthAsync(CancellationToken cancellationToken = default) => Inner.CheckHealthAsync(cancellationToken);
}
