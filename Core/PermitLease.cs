using Throttle.Core.Limiters;

namespace Throttle.Core;

/// <summary>
/// Keeps the permits of <c>concurrency</c> rules until it is disposed. It renews their lease, so long work keeps its place, while the place of a
/// process that crashes becomes free. The permits of other rules stay spent. Safe from any number of threads.
/// </summary>
public sealed class PermitLease : IAsyncDisposable
{
    private readonly IThrottle _throttle;
    private readonly string? _lease;
    private LeaseTimer? _timer;

    /// <summary>Starts to renew the lease of a decision, if it has one.</summary>
    /// <param name="throttle">The throttle that made the decision.</param>
    /// <param name="decision">The decision, which may be a refusal.</param>
    /// <param name="timeProvider">The clock for renewals; null for that of the throttle, or the system clock if the throttle is remote.</param>
    public PermitLease(IThrottle throttle, Decision decision, TimeProvider? timeProvider = null)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        ArgumentNullException.ThrowIfNull(decision);
        (_throttle, Decision, _lease) = (throttle, decision, decision.Lease);
        if (_lease is not null)
        {
            var ticks = decision.Rules.Min(rule => rule.Lease is not null && rule.Rule.Limit is ConcurrencySpec spec ? spec.LeaseTicks : long.MaxValue);
            var own = Decorators.Find<IClockedThrottle>(throttle)?.Time;
            var time = timeProvider ?? own ?? TimeProvider.System;
            _timer = new(decision.At.UtcTicks, ticks, time, isClockOfBucket: time == own, RenewAsync);
        }
    }

    /// <summary>The throttle's answer.</summary>
    public Decision Decision { get; }

    /// <summary>Whether the work may begin.</summary>
    public bool IsAllowed => Decision.IsAllowed;

    /// <summary>Returns this lease if the work may begin.</summary>
    /// <exception cref="ThrottleRefusedException">The request was refused.</exception>
    public PermitLease ThrowIfRefused() => IsAllowed ? this : throw new ThrottleRefusedException(Decision);

    /// <summary>Ends the lease. It never throws: in an outage, the place becomes free when the lease expires.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _timer, null) is { } timer)
        {
            timer.Dispose();
            await EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stops the renewals and leaves the lease to the caller of the decision. Disposing then does nothing.</summary>
    internal void HandOver() => Interlocked.Exchange(ref _timer, null)?.Dispose();

    private async Task EndAsync() => await _throttle.EndLeaseAsync(_lease!, CancellationToken.None).ConfigureAwait(false);

    private async Task<long?> RenewAsync()
    {
        var endsAt = await _throttle.RenewLeaseAsync(_lease!, CancellationToken.None).ConfigureAwait(false);
        return endsAt?.UtcTicks;
    }
}
