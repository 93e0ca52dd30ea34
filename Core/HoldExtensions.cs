namespace Throttle.Core;

/// <summary>Takes permits for an estimated cost.</summary>
public static class HoldExtensions
{
    /// <summary>
    /// Takes permits for an estimated cost, and waits for them if the caller may wait. The result is never null: when the request was refused,
    /// its decision says so. Dispose it in every case.
    /// </summary>
    /// <param name="throttle">The throttle.</param>
    /// <param name="request">The request with the estimated cost. If it has no <see cref="ThrottleRequest.Id"/>, it gets one.</param>
    /// <param name="cancellationToken">Ends the wait. No permits are taken then.</param>
    /// <example>
    /// <code>
    /// await using var hold = await throttle.HoldAsync(new([("user", "42")], Cost: 500));
    /// if (hold.Decision.IsAllowed)
    /// {
    ///     await hold.SettleAsync(await AnswerAsync());
    /// }
    /// </code>
    /// </example>
    public static async ValueTask<Hold> HoldAsync(this IThrottle throttle, ThrottleRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        var id = (request.Id ?? new($"{Guid.NewGuid()}")) with { IsHold = true };
        return new(throttle, id, await throttle.AcquireAsync(request with { Id = id }, cancellationToken).ConfigureAwait(false));
    }
}
