using System.Security.Cryptography;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Prefetching;

/// <content>How many permits to take, and when.</content>
public abstract partial class PermitSupply
{
    // The number of wanted permits can grow by this factor with each refill. A short burst therefore does not take too many.
    private const int MostGrowth = 4;
    private const long FirstWanted = 100;

    // Below this number, refills save too few calls.
    private const long FewestWanted = CallFrequency.FewestCalls / 2;

    // Distinguishes the supplies of all processes.
    private static long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    private readonly long? _demanded;

    // With 0, the supply only repeats refusals, and reports its answers.
    private readonly long _mostHeld = long.MaxValue;
    private long _id = Interlocked.Increment(ref _lastId);
    private bool _isRefilling;
    private long _refillBelow;
    private long _refillAt;
    private long _sentAt;
    private long _leftThen;
    private long _wanted = FirstWanted;
    private long _used;
    private long _usedInPause;
    private long _countedSince;

    /// <summary>Returns the refill of one second, or 0 if the limit is too slow for a key that is asked often.</summary>
    /// <remarks>Permits are lost if they go back late. A slow limit would miss them for long.</remarks>
    private static long CountMostHeld(LimiterSpec limit)
    {
        var perSecond = limit.SteadyRates is [_, ..] rates
            ? rates.Min(rate => PerSecond(rate.Permits, rate.PeriodTicks))
            : PerSecond(limit.Quota.Permits, limit.Quota.WindowTicks);
        return perSecond < PerSecond(CallFrequency.FewestCalls, IntervalTicks) ? 0 : perSecond;

        static long PerSecond(long permits, Int128 ticks) => Ticks.Saturate((Int128)permits * Ticks.PerSecond / ticks);
    }

    /// <summary>A bucket with more permits than these is not living on its refill. A burst may still fit, however fast it comes.</summary>
    private static long RefilledInPause(in LimiterDecision level) =>
        Ticks.Saturate((Int128)(level.Limit - level.Remaining) * ShortestPauseTicks / Math.Max(1, level.ResetAfterTicks));

    private async Task RefillAsync()
    {
        if (StartRefill(_all.Now) is not { } op || !EndRefill(await RunAsync(op).ConfigureAwait(false), _all.Now))
        {
            await EndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Starts to refill the supply.</summary>
    /// <returns>The operation to run; null when the bucket is no longer asked often enough.</returns>
    private PrefetchOp? StartRefill(long now)
    {
        lock (_gate)
        {
            var used = (long)Int128.Min(_all.Most, (Int128)_used * IntervalTicks / Math.Max(1, now - _countedSince));
            _usedInPause = used * ShortestPauseTicks / IntervalTicks;
            _wanted = Math.Min(_all.Most, _demanded ?? Math.Min(used, _wanted * MostGrowth));
            if (_wanted < FewestWanted && _demanded is null)
            {
                return null;
            }

            _reports++;
            var expired = now < _expiresAt ? 0 : _left;
            (_used, _countedSince) = (0, now);
            (_sentAt, _leftThen, _left) = (now, _left - expired, _left - expired);
            return new(_id, _left, expired, Math.Min(_wanted, _mostHeld));
        }
    }

    /// <summary>Adds the permits that the bucket has granted.</summary>
    /// <returns>Whether the supply can still be used.</returns>
    private bool EndRefill(in Answer<PrefetchResult> answer, long now)
    {
        lock (_gate)
        {
            _reports++;
            _isRefilling = false;
            if (!answer.IsAnswered)
            {
                // The bucket may have granted permits that did not arrive. Under another id, it does not confuse them with later ones.
                (_id, _refillBelow, _refillAt) = (Interlocked.Increment(ref _lastId), -1, now + IntervalTicks);
                return !answer.IsStale;
            }

            if (_mostHeld == 0)
            {
                _refillBelow = -1;
                _refillAt = now + IntervalTicks;
                return true;
            }

            var (decision, kept, lifeTicks, retryAfterTicks) = answer.Value;
            _left = Math.Max(0, _left - (_leftThen - kept)) + decision.Grant.Permits;

            // The bucket counts the life from the arrival of the call, which was later. The margin is for clocks that run at different speeds.
            _expiresAt = _sentAt + lifeTicks - (lifeTicks / 16);
            _present = new(decision, _sentAt);

            // The callers of this process alone would soon empty the bucket. After a pause, it has permits for several of them.
            var isShort = decision.Remaining <= Math.Min(_usedInPause, RefilledInPause(decision));
            (_refillBelow, _refillAt) = isShort ? (-1, now + ShortestPauseTicks) : (_left / 2, _sentAt + (lifeTicks / 2));
            _refusedUntil = 0;
            if (isShort)
            {
                var retryAfter = Math.Max(ShortestPauseTicks, retryAfterTicks);
                var resetAfter = Math.Max(retryAfter, decision.ResetAfterTicks);
                var refusal = LimiterDecision.Refused(decision.Limit, decision.Remaining, retryAfter, resetAfter);
                Refuse(1, refusal with { IsPaused = decision.IsPaused }, now);
            }

            return true;
        }
    }

    /// <summary>Takes all permits out of the supply, to return them to the bucket. Later calls do not find any.</summary>
    /// <returns>The operation to run; null when the bucket knows already that there is nothing left.</returns>
    private PrefetchOp? Empty()
    {
        lock (_gate)
        {
            _reports++;
            var left = _left;
            (_left, _isRefilling) = (0, true);

            // If the permits were used, the bucket need not leave room for them any longer.
            return left > 0 || _used > 0 ? new(_id, 0, left, 0) : null;
        }
    }

    private bool MustRefillAt(long now)
    {
        if (_isRefilling || (now < _refillAt && _left > _refillBelow))
        {
            return false;
        }

        return _isRefilling = true;
    }
}
