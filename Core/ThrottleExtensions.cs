using System.Runtime.CompilerServices;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core;

/// <summary>Shorthand for common calls to a throttle.</summary>
public static class ThrottleExtensions
{
    /// <summary>Calls <see cref="IThrottle.AcquireAsync"/> without building a request.</summary>
    /// <example><c>await throttle.AcquireAsync([("user", "42")])</c></example>
    public static ValueTask<Decision> AcquireAsync(
        this IThrottle throttle,
        Attributes attributes,
        long cost = 1,
        TimeSpan maxWait = default,
        CancellationToken cancellationToken = default) =>
        throttle.AcquireAsync(new ThrottleRequest(attributes, cost, maxWait), cancellationToken);

    /// <summary>Takes permits, and keeps those of <c>concurrency</c> rules until the result is disposed. A refusal is a result, too.</summary>
    /// <param name="throttle">The throttle.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeProvider">The clock for renewals; see <see cref="PermitLease(IThrottle, Decision, TimeProvider)"/>.</param>
    /// <param name="cancellationToken">Ends the wait. No permits are taken then.</param>
    [OverloadResolutionPriority(1)]
    public static async ValueTask<PermitLease> LeaseAsync(
        this IThrottle throttle, ThrottleRequest request, TimeProvider? timeProvider = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        return new(throttle, await throttle.AcquireAsync(request, cancellationToken).ConfigureAwait(false), timeProvider);
    }

    /// <summary>Takes a <see cref="PermitLease"/> without building a request.</summary>
    /// <example><c>await using var lease = await throttle.LeaseAsync([("user", "42")]);</c></example>
    public static ValueTask<PermitLease> LeaseAsync(
        this IThrottle throttle, Attributes attributes, long cost = 1, TimeSpan maxWait = default, CancellationToken cancellationToken = default) =>
        throttle.LeaseAsync(new ThrottleRequest(attributes, cost, maxWait), timeProvider: null, cancellationToken);

    /// <summary>Extends the lease of a decision to one full lease time from now.</summary>
    /// <returns>The instant at which the lease now ends; null if the decision has no lease, or it is no longer held.</returns>
    public static ValueTask<DateTimeOffset?> RenewLeaseAsync(this IThrottle throttle, Decision decision, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        ArgumentNullException.ThrowIfNull(decision);
        return decision.Lease is { } lease ? throttle.RenewLeaseAsync(lease, cancellationToken) : default;
    }

    /// <summary>Makes one bucket fresh.</summary>
    /// <returns>
    /// Whether the bucket held anything to forget, or null when there is no such rule. If a cluster had to send the call again, the first attempt may
    /// have emptied the bucket already.
    /// </returns>
    /// <exception cref="FailureException">The bucket gave no answer.</exception>
    public static async ValueTask<bool?> ResetAsync(
        this IThrottle throttle, string ruleId, string key, CancellationToken cancellationToken = default)
    {
        var answer = await throttle.RunAsync(ruleId, key, new ResetOp(), cancellationToken).ConfigureAwait(false);
        return answer?.Error is { } error ? throw new FailureException(error) : answer?.Value;
    }

    /// <summary>Sets the factor of an adaptive bucket, clamped to the rule's lowest and highest factor.</summary>
    /// <returns>The factor that is now in force, or null when there is no such rule.</returns>
    /// <exception cref="FactorNotSettableException">The rule has no factor, or does not allow setting it.</exception>
    /// <exception cref="FailureException">The bucket gave no answer.</exception>
    public static async ValueTask<Factor?> SetFactorAsync(
        this IThrottle throttle, string ruleId, string key, Factor factor, CancellationToken cancellationToken = default)
    {
        if (await throttle.RunAsync(ruleId, key, new FactorOp(factor), cancellationToken).ConfigureAwait(false) is not { } answer)
        {
            return null;
        }

        return answer.Error is { } error
            ? throw new FailureException(error)
            : answer.Value ?? throw new FactorNotSettableException(
                $"Rule '{ruleId}' has no factor that can be set; use a leaky-bucket whose 'adaptive' has 'settable: true'.");
    }
}
