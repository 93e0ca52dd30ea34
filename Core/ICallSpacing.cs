namespace Throttle.Core;

/// <summary>
/// Keeps calls under rules of the algorithm <c>spacing</c> an interval apart by the instants at which they run, not only by those
/// at which they were granted. <see cref="PermitExtensions"/> does all of this for you.
/// </summary>
/// <remarks>Under other rules, only a pause or a block keeps a granted call from starting. Safe from any number of threads.</remarks>
public interface ICallSpacing
{
    /// <summary>Asks, just before a granted call is made, whether it may start now. Asking again is safe until the call is made.</summary>
    /// <param name="decision">An allowed decision.</param>
    /// <param name="cancellationToken">Stops asking. The call must not be made then.</param>
    /// <exception cref="ArgumentException">The decision is a refusal.</exception>
    ValueTask<StartDecision> StartAsync(Decision decision, CancellationToken cancellationToken = default);

    /// <summary>The same as <see cref="StartAsync(Decision, CancellationToken)"/>, for callers that did not keep the decision.</summary>
    /// <param name="request">The request with the same attributes.</param>
    /// <param name="at">The decision's <see cref="Decision.At"/>.</param>
    /// <param name="cancellationToken">Stops asking. The call must not be made then.</param>
    ValueTask<StartDecision> StartAsync(ThrottleRequest request, DateTimeOffset at, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reports when a started call ran. Without the report, the next call waits as if this one had run at the latest instant allowed.
    /// </summary>
    /// <param name="decision">The decision under which the call was started.</param>
    /// <param name="ago">How long ago the call ran, zero or more.</param>
    /// <param name="cancellationToken">Stops reporting. Only the shorter wait is lost.</param>
    /// <returns>Whether the report shortened the wait under any rule.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ago"/> is negative.</exception>
    ValueTask<bool> ReportStartedAsync(Decision decision, TimeSpan ago, CancellationToken cancellationToken = default);

    /// <summary>
    /// The same as <see cref="ReportStartedAsync(Decision, TimeSpan, CancellationToken)"/>, for callers that did not keep the decision.
    /// </summary>
    ValueTask<bool> ReportStartedAsync(ThrottleRequest request, DateTimeOffset at, TimeSpan ago, CancellationToken cancellationToken = default);
}
