using Throttle.Core.Time;

namespace Throttle.Core;

/// <summary>Renews a lease until it is disposed. Safe for concurrent use.</summary>
internal sealed class LeaseTimer : IDisposable
{
    private const int RenewalsPerLease = 3;
    private const int RetriesPerRenewal = 4;
    private static readonly TimeSpan LongestRenewal = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(1);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly bool _isClockOfBucket;
    private readonly Func<Task<long?>> _renew;
    private readonly long _grantedAt;
    private readonly long _startedAt;
    private readonly TimeSpan _firstPace;
    private readonly ITimer _timer;

    // The pace suits the present length of the lease. The timer's interval is shorter while renewals fail.
    private TimeSpan _pace;
    private TimeSpan _interval;

    /// <param name="grantedAt">The time of the grant by the bucket's clock, in ticks.</param>
    /// <param name="leaseTicks">The length of the lease.</param>
    /// <param name="time">The clock.</param>
    /// <param name="isClockOfBucket">Whether the lease expires by the same clock.</param>
    /// <param name="renew">Renews the lease once, and returns its new end in ticks. Null or an exception is a failure.</param>
    public LeaseTimer(long grantedAt, long leaseTicks, TimeProvider time, bool isClockOfBucket, Func<Task<long?>> renew)
    {
        _time = time;
        _isClockOfBucket = isClockOfBucket;
        _renew = renew;
        _grantedAt = grantedAt;
        _startedAt = time.GetTimestamp();
        _firstPace = PaceOf(leaseTicks);
        _pace = _firstPace;
        _timer = time.CreateTimer(_ => Renew(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        lock (_gate)
        {
            SetInterval(_pace);
        }
    }

    public void Dispose() => _timer.Dispose();

    private static TimeSpan PaceOf(long leaseTicks) =>
        TimeSpan.FromTicks(Math.Clamp(leaseTicks / RenewalsPerLease, ShortestInterval.Ticks, TimeSpan.TicksPerDay));

    private void Renew()
    {
        var renewing = RenewAsync();

        // A virtual clock must not move on until the bucket has the renewal. Otherwise one step of a test could outrun the lease.
        if (_isClockOfBucket && _time is VirtualTimeProvider)
        {
            renewing.Wait(LongestRenewal, CancellationToken.None);
        }
    }

    private async Task RenewAsync()
    {
        var renewing = _renew();
        await ((Task)renewing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var endsAt = renewing.IsCompletedSuccessfully ? await renewing.ConfigureAwait(false) : null;
        lock (_gate)
        {
            if (endsAt is null)
            {
                SetInterval(_pace / RetriesPerRenewal);
                return;
            }

            _pace = PaceUntil(endsAt.Value);
            SetInterval(_pace);
        }
    }

    /// <summary>An edit or an override may have shortened the lease since its grant.</summary>
    private TimeSpan PaceUntil(long endsAt)
    {
        // The wall clock of this process may differ from the bucket's.
        var now = _grantedAt + _time.GetElapsedTime(_startedAt).Ticks;
        var left = endsAt - now;

        // If no time seems left, the bucket's clock is behind, so the length is unknown.
        var isShortened = left > 0 && left < (RenewalsPerLease - 1) * _firstPace.Ticks;
        return isShortened ? PaceOf(left) : _firstPace;
    }

    private void SetInterval(TimeSpan wanted)
    {
        var interval = wanted > ShortestInterval ? wanted : ShortestInterval;
        if (interval != _interval)
        {
            _interval = interval;
            _timer.Change(interval, interval);
        }
    }
}
