namespace Throttle.Core;

/// <summary>Asks for permits to make single calls.</summary>
public static class PermitExtensions
{
    /// <summary>
    /// Asks for a permit, and waits for it if the caller may wait. The result is never null: when the request was refused, the permit says
    /// so. Dispose it in every case.
    /// </summary>
    /// <param name="throttle">The throttle.</param>
    /// <param name="attributes">What is known about the call.</param>
    /// <param name="maxWait">The longest acceptable wait; zero means now or never.</param>
    /// <param name="time">Measures the waiting and the grace; the system clock by default.</param>
    /// <param name="cancellationToken">Ends the wait. No permits are taken then.</param>
    /// <example>
    /// <code>
    /// await using var permit = await throttle.PermitAsync([("api", "search")], maxWait: TimeSpan.FromSeconds(10));
    /// if (await permit.StartAsync() == PermitOutcome.Started)
    /// {
    ///     await CallAsync();
    /// }
    /// </code>
    /// </example>
    public static ValueTask<CallPermit> PermitAsync(
        this IThrottle throttle,
        Attributes attributes,
        TimeSpan maxWait = default,
        TimeProvider? time = null,
        CancellationToken cancellationToken = default) =>
        throttle.PermitAsync(new ThrottleRequest(attributes, MaxWait: maxWait), time, cancellationToken);

    /// <summary>
    /// The same as <see cref="PermitAsync(IThrottle, Attributes, TimeSpan, TimeProvider?, CancellationToken)"/>, for any request.
    /// </summary>
    public static async ValueTask<CallPermit> PermitAsync(
        this IThrottle throttle, ThrottleRequest request, TimeProvider? time = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        time ??= Decorators.Find<IClockedThrottle>(throttle)?.Time ?? TimeProvider.System;
        var permits = new PermitRequests(throttle, new(time));
        return await permits.AcquireAsync(request, cancellationToken).ConfigureAwait(false);
    }
}
