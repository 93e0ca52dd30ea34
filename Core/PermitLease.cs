using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>
/// Keeps the permits of <c>concurrency</c> rules until it is disposed. It renews their lease, so long work keeps its place, while the place of a
/// process that crashes becomes free. The permits of other rules stay spent. Safe from any number of threads.
/// </summary>
public sealed class PermitLease : IAsyncDisposable
{
    private static readonly TimeSpan LongestRenewal = TimeSpan.FromSeconds(10);

    private readonly IThrottle _throttle;
    private readonly string? _lease;
    private ITimer? _timer;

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
            // Three renewals within the length of a lease, so that one of them may fail.
            var ticks = decision.Rules.Min(rule => rule.Lease is not null && rule.Rule.Limit is ConcurrencySpec spec ? spec.LeaseTicks : long.MaxValue);
            var interval = TimeSpan.FromTicks(Math.Clamp(ticks / 3, TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerDay));
            var own = (throttle as IClockedThrottle)?.Time;
            var time = timeProvider ?? own ?? TimeProvider.System;
            _timer = time.CreateTimer(_ => Renew(holdsClock: time is VirtualTimeProvider && time == own), null, interval, interval);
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
            await TryAsync(_throttle.EndLeaseAsync).ConfigureAwait(false);
        }
    }

    /// <param name="holdsClock">
    /// Whether to keep a virtual clock from moving on until the bucket has the renewal. Otherwise one step of a test could outrun the lease.
    /// </param>
    private void Renew(bool holdsClock)
    {
        var renewing = TryAsync(_throttle.RenewLeaseAsync);
        if (holdsClock)
        {
            renewing.Wait(LongestRenewal, CancellationToken.None);
        }
    }

    private async Task TryAsync<TResult>(Func<string, CancellationToken, ValueTask<TResult>> use)
    {
        await UseAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task UseAsync() => await use(_lease!, CancellationToken.None).ConfigureAwait(false);
    }
}
