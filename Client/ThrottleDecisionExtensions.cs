using Throttle.Client;
using Throttle.Client.Deciding;
using Throttle.Core;
using Throttle.Core.Failures;
using Throttle.Core.Rules;
using Throttle.Grains.Interfaces;

namespace Orleans;

/// <summary>The calls of a bucket's grain that apply its whole rule, as <see cref="IThrottle"/> does.</summary>
/// <remarks>
/// They work in any client or silo, also inside a grain. A host with <c>AddThrottleClient</c> or <c>AddThrottleGrains</c> uses its own
/// engine. In any other host, the first call starts one with the default <see cref="ThrottleClientOptions"/>, which ends with the host.
/// </remarks>
public static class ThrottleDecisionExtensions
{
    /// <summary>
    /// Decides a request by the bucket's rule, and completes when the caller may proceed. The rule's mode, percent, cost, plans and
    /// overflow apply. A failed call is retried, and then the rule's <c>on-error</c> decides.
    /// </summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="cost">The units asked for, 0 or more. The rule multiplies them by its own cost.</param>
    /// <param name="maxWait">The longest wait; none by default. If the permits would come later, the request is refused at once.</param>
    /// <param name="plan">The caller's plan, or its name in a group; null for the rule's default limit.</param>
    /// <param name="cancellationToken">Ends the wait. No permits are taken then.</param>
    /// <exception cref="UnknownRuleException">There is no such rule.</exception>
    /// <exception cref="ArgumentException">The key has the wrong number of values, or an argument is out of range.</exception>
    public static ValueTask<Decision> DecideAsync(
        this ITokenBucketGrain grain, long cost = 1, TimeSpan maxWait = default, string? plan = null,
        CancellationToken cancellationToken = default) =>
        AskAsync(grain, new([], cost, maxWait), plan, cancellationToken);

    /// <summary>Decides a request with attributes or an id by the bucket's rule, and completes when the caller may proceed.</summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="request">The request. Its attributes choose the plan and the cost, and the grain gives the rule and the key.</param>
    /// <param name="cancellationToken">Ends the wait. No permits are taken then.</param>
    /// <exception cref="UnknownRuleException">There is no such rule.</exception>
    /// <exception cref="ArgumentException">The request names another rule or key than the grain has, or is out of range.</exception>
    public static ValueTask<Decision> DecideAsync(
        this ITokenBucketGrain grain, ThrottleRequest request, CancellationToken cancellationToken = default) =>
        AskAsync(grain, request, plan: null, cancellationToken);

    /// <summary>Decides a request, and keeps the permits of a <c>concurrency</c> rule until the result is disposed.</summary>
    /// <inheritdoc cref="DecideAsync(ITokenBucketGrain, ThrottleRequest, CancellationToken)"/>
    public static async ValueTask<PermitLease> LeaseAsync(
        this ITokenBucketGrain grain, ThrottleRequest request, CancellationToken cancellationToken = default)
    {
        var engine = await CallersEngine.OfAsync(grain).ConfigureAwait(false);
        var decision = await engine.DecideAsync(grain, request, plan: null, cancellationToken).ConfigureAwait(false);
        return new(engine.Throttle, decision);
    }

    /// <summary>Ends the lease of a decision, or gives its permits back. Call it once, unless the request had an id.</summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="decision">The decision. Its permits go to the bucket that has paid, which may be an overflow.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The permits may still come back.</param>
    /// <inheritdoc cref="IThrottle.ReturnAsync(Decision, CancellationToken)" path="/returns"/>
    public static async ValueTask<bool> ReturnAsync(
        this ITokenBucketGrain grain, Decision decision, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(decision);
        var engine = await CallersEngine.OfAsync(grain).ConfigureAwait(false);
        return await engine.Throttle.ReturnAsync(decision, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Charges the real cost of a request that had an id; see <see cref="IThrottle.SettleAsync"/>.</summary>
    /// <param name="grain">The bucket's grain.</param>
    /// <param name="decision">The request's decision.</param>
    /// <param name="cost">The real cost; null if it is as estimated. 0 returns everything.</param>
    /// <param name="attributes">The real values of the attributes that make the rule's cost.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <returns>One entry for each bucket that holds permits; none if the request was refused, failed open, or its rule is off.</returns>
    /// <exception cref="ArgumentException">The request took permits, but had no id.</exception>
    public static async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        this ITokenBucketGrain grain, Decision decision, long? cost = null, Attributes attributes = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(decision);
        var engine = await CallersEngine.OfAsync(grain).ConfigureAwait(false);
        if (decision.Hold is { } hold)
        {
            return await engine.Throttle.SettleAsync(hold, cost, attributes, cancellationToken).ConfigureAwait(false);
        }

        if (decision.IsAllowed && decision.Rules.Any(rule => rule.Limiter.IsAllowed))
        {
            throw new ArgumentException("The request had no id, so it cannot be settled; set ThrottleRequest.Id.", nameof(decision));
        }

        return [];
    }

    /// <summary>Reads the bucket, and takes nothing.</summary>
    /// <exception cref="UnknownRuleException">There is no such rule.</exception>
    /// <exception cref="FailureException">The bucket could not be read.</exception>
    public static async ValueTask<BucketLevel> InspectAsync(this ITokenBucketGrain grain, CancellationToken cancellationToken = default)
    {
        var engine = await CallersEngine.OfAsync(grain).ConfigureAwait(false);
        return await engine.InspectAsync(grain, cancellationToken).ConfigureAwait(false);
    }

    private static async ValueTask<Decision> AskAsync(
        ITokenBucketGrain grain, ThrottleRequest request, string? plan, CancellationToken cancellationToken)
    {
        var engine = await CallersEngine.OfAsync(grain).ConfigureAwait(false);
        return await engine.DecideAsync(grain, request, plan, cancellationToken).ConfigureAwait(false);
    }
}
