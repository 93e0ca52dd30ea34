using System.ComponentModel;
using Throttle.Core.Buckets;
using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;

namespace Throttle.Core.Prefetching;

/// <summary>
/// The permits that a client has taken ahead from one bucket. It answers calls from them, and asks the bucket for more. Safe from any number of
/// threads.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract partial class PermitSupply
{
    /// <summary>A supply holds as many permits as are used in this time.</summary>
    internal const long IntervalTicks = 50 * TimeSpan.TicksPerMillisecond;

    // After a refusal, the bucket is not asked again for at least this long. Meanwhile permits refill for several callers.
    private const long ShortestPauseTicks = IntervalTicks / 10;

    private readonly PermitSupplies _all;
    private readonly Lock _gate = new();
    private RecentAnswer _present;
    private long _left;
    private long _expiresAt;
    private long _askedAt;
    private long _reports;
    private RecentAnswer _refusal;
    private long _refusedPermits;
    private long _refusedUntil;

    /// <summary>Creates an empty supply. Its first call makes it ask the bucket for permits.</summary>
    /// <param name="all">The supplies of the client.</param>
    /// <param name="prefetch">How many permits the bucket's rule wants clients to take.</param>
    protected PermitSupply(PermitSupplies all, Prefetch prefetch)
    {
        ArgumentNullException.ThrowIfNull(all);
        (_all, _demanded) = (all, prefetch.Permits);
        _countedSince = _askedAt = all.Now;
    }

    /// <summary>Creates an empty supply for a bucket of a rule. Unless the rule demands a number, its refill bounds the supply.</summary>
    private protected PermitSupply(PermitSupplies all, Rule rule)
        : this(all, rule.Prefetch)
    {
        _mostHeld = _demanded ?? CountMostHeld(rule.Limit);
    }

    /// <summary>The current time in ticks.</summary>
    protected long Now => _all.Now;

    /// <summary>Answers a call, if enough permits are left, or if the bucket has just refused the same number.</summary>
    /// <param name="permits">The permits of the call, 1 or more.</param>
    /// <param name="now">The current time in ticks, from <see cref="PermitSupplies.Now"/>.</param>
    /// <param name="decision">The answer, when true is returned.</param>
    /// <returns>Whether there is an answer. If not, ask the bucket, and pass its answer to <see cref="Learn"/>.</returns>
    public bool TryAnswer(long permits, long now, out LimiterDecision decision)
    {
        var isAnswered = TryAnswer(permits, now, out decision, out var mustRefill);
        if (mustRefill)
        {
            _ = RefillAsync();
        }

        return isAnswered;
    }

    /// <summary>Learns from an answer that came from the bucket itself.</summary>
    /// <param name="permits">The permits that the caller asked for.</param>
    /// <param name="decision">The bucket's answer.</param>
    public void Learn(long permits, in LimiterDecision decision)
    {
        var now = _all.Now;
        lock (_gate)
        {
            if (decision.RetryAfterTicks > 0)
            {
                Refuse(permits, decision, now);
            }
            else if (decision is { IsAllowed: true, DelayTicks: 0 })
            {
                _present = new(decision, now);
            }
        }
    }

    /// <summary>Asks the bucket again from now on, because it may have permits after all.</summary>
    public void ForgetRefusal()
    {
        lock (_gate)
        {
            _refusedUntil = 0;
        }
    }

    /// <summary>Ends the supply, and returns its permits. They would expire soon, so it does not matter whether the call succeeds.</summary>
    public async Task EndAsync()
    {
        Detach();
        if (_all.Remove(this) && Empty() is { } op)
        {
            await RunAsync(op).ConfigureAwait(false);
        }
    }

    /// <summary>Runs an operation on the bucket. It must not throw.</summary>
    protected abstract ValueTask<Answer<PrefetchResult>> RunAsync(PrefetchOp op);

    /// <summary>Makes sure that later calls do not find this supply.</summary>
    protected abstract void Detach();

    /// <summary>Changes whenever the supply and the bucket compare their permits. Read it before taking permits that may come back.</summary>
    internal long Reports => Volatile.Read(ref _reports);

    /// <summary>Takes back permits of a request that another rule refused, unless the bucket was told since that they are used.</summary>
    internal bool TryPutBack(long permits, long reports)
    {
        lock (_gate)
        {
            _left += reports == _reports ? permits : 0;
            return reports == _reports;
        }
    }

    /// <summary>Whether no caller has asked for two intervals.</summary>
    internal bool IsIdle(long now) => now - Volatile.Read(ref _askedAt) >= 2 * IntervalTicks;

    private bool TryAnswer(long permits, long now, out LimiterDecision decision, out bool mustRefill)
    {
        (decision, mustRefill) = (default, false);
        lock (_gate)
        {
            _used += permits;
            _askedAt = now;
            if (permits <= _left && now < _expiresAt)
            {
                _left -= permits;
                decision = _present.Allow(permits, _left, now);
                mustRefill = MustRefillAt(now);
                return true;
            }

            if (permits == _refusedPermits && _refusedUntil > 0)
            {
                if (now < _refusedUntil)
                {
                    decision = _refusal.Refuse(_refusedUntil, now);
                    return true;
                }

                // Only this caller asks the bucket again. The others are refused until the answer arrives.
                _refusedUntil = now + ShortestPauseTicks;
            }

            mustRefill = MustRefillAt(now);
            return false;
        }
    }

    /// <summary>
    /// Refuses calls for so many permits for a short time, without asking the bucket. Callers beyond a limit ask most often.
    /// </summary>
    private void Refuse(long permits, in LimiterDecision refusal, long now)
    {
        (_refusal, _refusedPermits) = (new(refusal, now), permits);
        _refusedUntil = now + Math.Clamp(refusal.RetryAfterTicks, ShortestPauseTicks, IntervalTicks);
    }
}
