namespace Throttle.Core;

/// <summary>
/// Permits for something whose real cost is known only afterwards, from <see cref="HoldExtensions"/>. Settle the hold when you know the cost.
/// Disposing a hold that was not settled returns all of its permits. Use it from one caller at a time.
/// </summary>
public sealed class Hold : IAsyncDisposable
{
    private readonly IThrottle _throttle;
    private bool _isSettled;

    internal Hold(IThrottle throttle, RequestId id, Decision decision) => (_throttle, Id, Decision, _isSettled) = (throttle, id, decision, decision.Hold is null);

    /// <summary>The id of the request. If the outcome is unknown, repeat the request with it; see <see cref="Failures.Failure.IsOutcomeUnknown"/>.</summary>
    public RequestId Id { get; }

    /// <summary>The throttle's answer to the estimated cost. If it is refused, there is nothing to settle.</summary>
    public Decision Decision { get; }

    /// <summary>Corrects the permits to the real cost; see <see cref="IThrottle.SettleAsync"/>.</summary>
    /// <param name="cost">The real cost; null if it is as estimated.</param>
    /// <param name="attributes">The real values of the attributes that make the cost of rules, for each rule all or none of them.</param>
    /// <param name="cancellationToken">Stops waiting for the answer.</param>
    /// <returns>One entry for each rule; none if the request was refused or no rule matched.</returns>
    public async ValueTask<IReadOnlyList<SettledRule>> SettleAsync(
        long? cost = null, Attributes attributes = default, CancellationToken cancellationToken = default)
    {
        if (Decision.Hold is not { } hold)
        {
            return [];
        }

        var settled = await _throttle.SettleAsync(hold, cost, attributes, cancellationToken).ConfigureAwait(false);
        _isSettled = true;
        return settled;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_isSettled)
        {
            await SettleAsync(cost: 0).ConfigureAwait(false);
        }
    }
}
