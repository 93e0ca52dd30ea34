using System.Diagnostics.CodeAnalysis;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Failures;

namespace Throttle.Core;

/// <summary>
/// Decides whether something may be done now. Every matching rule must agree: if one rule refuses, no permits are taken from any.
/// Safe from any number of threads.
/// </summary>
/// <remarks>
/// A refusal is a result, not an exception. Exceptions mean misuse (an <see cref="ArgumentException"/> for a negative cost, a negative
/// wait, or a cost attribute that is not a number) or cancellation.
/// </remarks>
public interface IThrottle
{
    /// <summary>
    /// Whether every request that does not wait is answered on the caller's thread, before the call returns. True when the buckets are
    /// in this process; false when another machine may have to be asked.
    /// </summary>
    bool AnswersAtOnce => false;

    /// <summary>Starts granted calls under rules of the algorithm <c>spacing</c>.</summary>
    ICallSpacing Spacing { get; }

    /// <summary>
    /// Takes permits, and completes when they may be used: at once, or later if the request may wait. If the permits would come later
    /// than <see cref="ThrottleRequest.MaxWait"/> allows, the request is refused at once. Waiting holds no thread; cancelling returns
    /// the permits.
    /// </summary>
    /// <exception cref="OperationCanceledException">The call was cancelled; no permits are taken.</exception>
    ValueTask<Decision> AcquireAsync(ThrottleRequest request, CancellationToken cancellationToken = default);

    /// <summary>
    /// Takes permits and answers at once. If <see cref="Decision.Delay"/> is above zero, the permits are reserved and paid for, and the
    /// caller must wait that long before using them. Rules of the algorithm <c>concurrency</c> cannot tell in advance when a permit will
    /// be free, so the call waits for those. It also waits for the end of a pause; see <see cref="PauseAsync"/>.
    /// </summary>
    ValueTask<Decision> ReserveAsync(ThrottleRequest request, CancellationToken cancellationToken = default);

    /// <summary>
    /// Answers a request that does not wait, if that needs no message to another machine. The answer is that of <see cref="ReserveAsync"/>.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="decision">The answer, when true is returned.</param>
    /// <returns>Whether there is an answer. If not, no permits were taken; call <see cref="ReserveAsync"/> instead.</returns>
    bool TryReserve(in ThrottleRequest request, [NotNullWhen(true)] out Decision? decision)
    {
        decision = null;
        return false;
    }

    /// <summary>
    /// Answers several requests, each as <see cref="ReserveAsync"/> does and independently of the others. Requests for the same bucket
    /// are answered in order; otherwise no request waits for another. In a cluster, requests travel together, under any number of
    /// rules, unless they wait, have an id or a billing day, or spend <c>credits</c>.
    /// </summary>
    /// <returns>One decision for each request, in order, once all are answered.</returns>
    /// <exception cref="InvalidRequestsException">
    /// Some requests are invalid; all of them are listed, and no permits are taken for any request.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was cancelled; no permits are taken for any request.</exception>
    ValueTask<IReadOnlyList<Decision>> ReserveEachAsync(
        IReadOnlyList<ThrottleRequest> requests, CancellationToken cancellationToken = default);

    /// <summary>Returns the answer that <see cref="ReserveAsync"/> would give, without taking permits.</summary>
    ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken = default);

    /// <summary>Shows the state of one bucket. An unused bucket is shown as a fresh one.</summary>
    /// <returns>The bucket's state, or null when there is no such rule.</returns>
    ValueTask<RuleDecision?> InspectAsync(string ruleId, string key, CancellationToken cancellationToken = default);

    /// <summary>Returns all permits that a decision took, under every rule. A refused decision took none.</summary>
    /// <returns>Whether every permit could be returned to its bucket. Those of a closed window or a settled request cannot.</returns>
    ValueTask<bool> ReturnAsync(Decision decision, CancellationToken cancellationToken = default);

    /// <summary>Returns permits for callers that did not keep the decision.</summary>
    /// <param name="request">
    /// The request with the same attributes and cost. If it has an id without <see cref="RequestId.PaidBy"/>, its permits come back only
    /// while it is open.
    /// </param>
    /// <param name="at">The decision's <see cref="Decision.At"/>. Null means now, which for window rules is the current window.</param>
    /// <param name="cancellationToken">Stops before anything is returned.</param>
    /// <returns>
    /// The state of each matching rule afterwards. Rules of the algorithm <c>concurrency</c> are left out: end their lease instead.
    /// <see cref="Decision.IsReturned"/> tells whether the permits came back.
    /// </returns>
    /// <exception cref="ArgumentException">An overflow may have paid, and neither a bucket nor the id tells the payer.</exception>
    ValueTask<Decision> ReturnAsync(
        ThrottleRequest request, DateTimeOffset? at = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Corrects what a request has taken, when its real cost is known. The request must have had a <see cref="ThrottleRequest.Id"/>.
    /// Under every rule, permits that were not needed come back, and missing ones are taken, as far as the bucket has them or the rule's
    /// <c>debt</c> allows. Leases end. Only the first call changes something; later ones get its answer. For 24 hours after the lifetime of the
    /// id, a hold can still be settled late: the excess is then charged, but nothing comes back.
    /// </summary>
    /// <param name="hold">The <see cref="Decision.Hold"/> of the request's answer.</param>
    /// <param name="cost">The real cost, 0 to <see cref="Limiters.Limits.MaxPermits"/>; null if it is as estimated. 0 returns everything.</param>
    /// <param name="attributes">The real values of the attributes that make the cost of rules, for each rule all or none of them.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <returns>One entry for each rule that still exists.</returns>
    /// <exception cref="FormatException">The text is not a hold.</exception>
    ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        string hold, long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Pauses the buckets of a request for all callers, for example because the API behind them has answered with <c>Retry-After</c>. The pause takes
    /// no permits. Callers that may wait long enough then resume at the rate of their rules, and others are refused until the end.
    /// </summary>
    /// <remarks>
    /// If some enforced rules of the request have the attribute <c>host</c> in their key or conditions, only their buckets pause. Of two pauses,
    /// the one that ends later counts. Only a reset of each bucket ends it early.
    /// </remarks>
    /// <param name="request">Chooses the buckets. Its cost, wait and id do not matter.</param>
    /// <param name="duration">The length, zero or more. More than one hour counts as one hour, and zero only reads the present pause.</param>
    /// <param name="cancellationToken">Stops waiting for the answer. The pause may still begin.</param>
    /// <returns>
    /// The answer of each of these buckets: a refusal until its pause ends, or the error that kept it from pausing. It has no rules if the request
    /// has no bucket.
    /// </returns>
    /// <exception cref="NotSupportedException">The throttle is your own, and does not implement this method.</exception>
    ValueTask<Decision> PauseAsync(ThrottleRequest request, TimeSpan duration, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException($"{GetType().Name} cannot pause; implement {nameof(PauseAsync)}, or derive from {nameof(DelegatingThrottle)}.");

    /// <summary>Ends a lease and frees its permits.</summary>
    /// <returns>Whether the lease was still held; false if a bucket did not answer.</returns>
    /// <exception cref="FormatException">The text is not a lease.</exception>
    ValueTask<bool> EndLeaseAsync(string lease, CancellationToken cancellationToken = default);

    /// <summary>Extends a lease to one full lease time from now.</summary>
    /// <returns>The instant at which the lease now ends, or null when it is no longer held or a bucket did not answer.</returns>
    /// <exception cref="FormatException">The text is not a lease.</exception>
    ValueTask<DateTimeOffset?> RenewLeaseAsync(string lease, CancellationToken cancellationToken = default);

    /// <summary>Runs an operation, such as <see cref="CreditOp"/>, on one bucket under the current rules.</summary>
    /// <typeparam name="TResult">The operation's result.</typeparam>
    /// <returns>The result, or the reason why there is none; null when there is no such rule.</returns>
    ValueTask<Answer<TResult>?> RunAsync<TResult>(
        string ruleId, string key, IBucketOp<TResult> op, CancellationToken cancellationToken = default);

    /// <summary>Checks that the server or the cluster answers, and takes no permits. Buckets in this process always answer.</summary>
    /// <returns>The reason why <c>on-error</c> decides requests now; null if the throttle is healthy.</returns>
    ValueTask<Failure?> CheckHealthAsync(CancellationToken cancellationToken = default) => default;
}
