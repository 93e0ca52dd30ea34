using System.Threading.RateLimiting;
using Throttle.Core;
using Throttle.Core.Limiters;
using Throttle.Core.Rules;
using Throttle.Core.Time;

namespace Throttle.AspNetCore.Limiters;

/// <summary>The common part of the adapters: it asks, waits oldest first, and counts.</summary>
/// <remarks>
/// Callers wait at the throttle, which serves the oldest first for all callers of a bucket. Here they are only counted. A permit count of 0
/// waits until a permit is available, without taking it.
/// </remarks>
internal sealed class LimiterCore : IDisposable
{
    public const string QueueLimitReached = "Queue limit reached";
    public const string WasDisposed = "The limiter was disposed";

    private const string NotAtOnce =
        "The bucket is not in this process, and no permits were taken ahead. AttemptAcquire does not wait for another machine's answer; use AcquireAsync.";

    private readonly IThrottle _throttle;
    private readonly MonotonicClock _clock;
    private readonly CancellationTokenSource _disposal = new();
    private readonly Lock _gate = new();
    private long _queued;
    private long _failed;
    private long _successful;
    private long _asNewAt;
    private long _lastRemaining = -1;
    private int _active;
    private bool _isDisposed;

    public LimiterCore(IThrottle throttle, ThrottleRateLimiterOptions? options)
    {
        ArgumentNullException.ThrowIfNull(throttle);
        (_throttle, Options) = (throttle, (options ?? new()).Checked());
        _clock = new(Options.TimeProvider);
        _asNewAt = Now;
    }

    public ThrottleRateLimiterOptions Options { get; }

    /// <summary>The throttle that is asked.</summary>
    public IThrottle Throttle => _throttle;

    /// <summary>Whether the limiter is disposed.</summary>
    public bool IsDisposed => Volatile.Read(ref _isDisposed);

    /// <summary>The longest wait of a caller.</summary>
    public TimeSpan MaxWait => Options.MaxWait ?? TimeSpan.MaxValue;

    /// <summary>How long the limiter has been idle; null while a caller holds permits, waits, or has a bucket that is not full.</summary>
    public TimeSpan? IdleDuration
    {
        get
        {
            var idle = Now - Volatile.Read(ref _asNewAt);
            return Volatile.Read(ref _active) > 0 || idle < 0 ? null : TimeSpan.FromTicks(idle);
        }
    }

    private long Now => _clock.Now;

    public void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(IsDisposed, typeof(RateLimiter));

    /// <summary>The request for so many permits: its cost is that of one.</summary>
    public static ThrottleRequest For(in ThrottleRequest request, int permitCount, TimeSpan maxWait)
    {
        var cost = (Int128)request.Cost * Math.Max(1, permitCount);
        return cost <= Limits.MaxPermits
            ? request with { Cost = (long)cost, MaxWait = maxWait }
            : throw new ArgumentOutOfRangeException(nameof(permitCount), permitCount, $"permitCount is {permitCount}, at {request.Cost} each; use what comes to at most {Limits.MaxPermits}.");
    }

    /// <summary>Answers on the caller's thread, or refuses.</summary>
    public ThrottleLease Attempt(in ThrottleRequest request, int permitCount)
    {
        ThrowIfDisposed();
        var now = For(request, permitCount, TimeSpan.Zero);
        if (!_throttle.AnswersAtOnce)
        {
            return permitCount > 0 && _throttle.TryReserve(now, out var decision) ? LeaseFor(decision, permitCount) : ThrottleLease.Failed(null, NotAtOnce);
        }

        var asking = permitCount == 0
            ? PeekAsync(request, CancellationToken.None)
            : _throttle.ReserveAsync(now, CancellationToken.None);
        if (!asking.IsCompleted)
        {
            _ = GiveBackAsync(asking.AsTask(), isTaken: permitCount > 0);
            return ThrottleLease.Failed(null, NotAtOnce);
        }

        return LeaseFor(asking.GetAwaiter().GetResult(), permitCount);
    }

    /// <summary>Waits at the throttle, where there is room to wait.</summary>
    public async ValueTask<RateLimitLease> WaitAsync(ThrottleRequest request, int permitCount, CancellationToken cancellationToken)
    {
        ThrowIfDisposed();
        Decision? now = null;
        if (permitCount == 0 || !_throttle.AnswersAtOnce)
        {
            // A caller that only waits for the answer of another machine does not count as waiting for permits.
            var first = WithTrial(request, permitCount);
            now = await AskNowAsync(first, permitCount, cancellationToken).ConfigureAwait(false);
            if (!now.MayWaitHelp)
            {
                return LeaseFor(now, permitCount);
            }

            now = first.IsTrial ? null : now;
        }

        if (!TryJoin(permitCount))
        {
            return LeaseFor(now ?? await AskNowAsync(request, permitCount, cancellationToken).ConfigureAwait(false), permitCount, QueueLimitReached);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _disposal.Token);
        try
        {
            var decision = await _throttle.AcquireAsync(For(request, permitCount, MaxWait), end.Token).ConfigureAwait(false);
            return await GrantAsync(decision, permitCount).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return Cancelled(cancellationToken);
        }
        finally
        {
            Leave(permitCount);
        }
    }

    /// <summary>
    /// The lease for a caller whose earlier attempt was disposed. The permits of the attempt count. If one was a place of a concurrency rule,
    /// which has ended, all of them are given back.
    /// </summary>
    /// <returns>The lease; null if the caller must ask again.</returns>
    public async ValueTask<ThrottleLease?> ReuseAsync(ThrottleLease attempted)
    {
        ThrowIfDisposed();
        var decision = attempted.Decision!;
        if (decision.Lease is null)
        {
            return ThrottleLease.Acquired(decision);
        }

        await _throttle.ReturnAsync(decision, CancellationToken.None).ConfigureAwait(false);
        return null;
    }

    /// <summary>Asks without waiting. For 0 permits it looks whether one is available.</summary>
    public ValueTask<Decision> AskNowAsync(in ThrottleRequest request, int permitCount, CancellationToken cancellationToken) =>
        permitCount == 0
            ? PeekAsync(request, cancellationToken)
            : _throttle.ReserveAsync(For(request, permitCount, TimeSpan.Zero), cancellationToken);

    /// <summary>Marks the first request of a caller that would wait after a refusal, so that it counts only once.</summary>
    public ThrottleRequest WithTrial(in ThrottleRequest request, int permitCount) =>
        permitCount > 0 && Options.QueueLimit - Interlocked.Read(ref _queued) >= permitCount
            ? request with { Extras = RequestExtras.Trial }
            : request;

    /// <summary>The lease for a caller that has waited. A caller that asked for 0 permits gives the permit back.</summary>
    public async ValueTask<RateLimitLease> GrantAsync(Decision decision, int permitCount)
    {
        if (permitCount == 0 && decision.IsAllowed)
        {
            await _throttle.ReturnAsync(decision, CancellationToken.None).ConfigureAwait(false);
        }

        return LeaseFor(decision, permitCount);
    }

    /// <summary>The lease for a decision. Asking for more than a new bucket holds is misuse, unless even one permit is too much.</summary>
    public ThrottleLease LeaseFor(Decision decision, int permitCount, string? reason = null)
    {
        if (permitCount > 0)
        {
            Remember(decision);
        }

        if (decision.IsAllowed)
        {
            Interlocked.Increment(ref _successful);
            var held = permitCount == 0 ? null : HeldLease.Of(_throttle, decision, Options.TimeProvider);
            if (held is not null)
            {
                Interlocked.Increment(ref _active);
            }

            return ThrottleLease.Acquired(decision, held, held is null ? null : EndHeld);
        }

        return decision is { NeverFits: true, Rule: { Limit.HasBuckets: true } rule } && permitCount > Math.Max(1, decision.Limit)
            ? throw new ArgumentOutOfRangeException(
                nameof(permitCount), permitCount, $"permitCount is {permitCount}; rule '{rule.Id}' allows at most {decision.Limit} permits at once.")
            : Fail(decision, decision.NeverFits ? decision.Reason : reason);
    }

    /// <summary>A refusal, counted.</summary>
    public ThrottleLease Fail(Decision? decision, string? reason)
    {
        Interlocked.Increment(ref _failed);
        return ThrottleLease.Failed(decision, reason);
    }

    /// <summary>Ends the wait of a caller that cancelled, or whose limiter was disposed.</summary>
    public RateLimitLease Cancelled(CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested
            ? throw new TaskCanceledException("The caller gave up waiting.", null, cancellationToken)
            : Fail(null, WasDisposed);

    /// <summary>The available permits; null if they are unknown. If all answers are of one bucket, the last one knows.</summary>
    public RateLimiterStatistics? Statistics(in ThrottleRequest request, bool isOfOneBucket)
    {
        ThrowIfDisposed();

        // Looking is not using: permits taken by others do not end idleness.
        var remaining = _throttle.AnswersAtOnce && _throttle.PeekAsync(request with { Cost = 0, MaxWait = TimeSpan.Zero }, CancellationToken.None) is { IsCompleted: true } peek
            ? RemainingOf(peek.GetAwaiter().GetResult())
            : isOfOneBucket ? Volatile.Read(ref _lastRemaining) : -1;
        return remaining < 0 ? null : new RateLimiterStatistics
        {
            CurrentAvailablePermits = remaining,
            CurrentQueuedCount = Interlocked.Read(ref _queued),
            TotalFailedLeases = Interlocked.Read(ref _failed),
            TotalSuccessfulLeases = Interlocked.Read(ref _successful),
        };
    }

    /// <summary>Takes a place in the queue, if there is one.</summary>
    public bool TryJoin(int permitCount)
    {
        lock (_gate)
        {
            if (Options.QueueLimit == 0 || Options.QueueLimit - _queued < permitCount)
            {
                return false;
            }

            _queued += permitCount;
        }

        Interlocked.Increment(ref _active);
        return true;
    }

    /// <summary>Gives up a place in the queue.</summary>
    public void Leave(int permitCount)
    {
        lock (_gate)
        {
            _queued -= permitCount;
        }

        Interlocked.Decrement(ref _active);
    }

    /// <summary>Refuses waiting callers, and makes later ones fail. Leases stay valid.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                return;
            }

            _isDisposed = true;
        }

        // Not disposed: a caller may be about to link to it, and it has no timer.
        _disposal.Cancel();
    }

    /// <summary>Looks whether a permit is free. As in .NET's <see cref="ConcurrencyLimiter"/>, it is even while others wait for more than one.</summary>
    private async ValueTask<Decision> PeekAsync(ThrottleRequest request, CancellationToken cancellationToken)
    {
        var one = For(request, 1, TimeSpan.Zero);
        var decision = await _throttle.PeekAsync(one, cancellationToken).ConfigureAwait(false);
        if (decision is not { IsAllowed: false, Rule.Limit: ConcurrencySpec })
        {
            return decision;
        }

        var levels = await _throttle.PeekAsync(one with { Cost = 0 }, cancellationToken).ConfigureAwait(false);
        return decision.Rules.All(rule => rule.IsAllowed || rule.Rule.Mode != RuleMode.Enforce || HasRoom(rule.Rule)) ? levels : decision;

        bool HasRoom(Rule rule) => rule is { Limit: ConcurrencySpec, Cost.Terms: null }
            && levels.Rules.Any(level => level.Rule.Id == rule.Id && level.Limiter.Remaining >= (Int128)rule.Cost.Permits * one.Cost);
    }

    private async Task GiveBackAsync(Task<Decision> asking, bool isTaken)
    {
        await ((Task)asking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (isTaken && asking.IsCompletedSuccessfully)
        {
            await _throttle.ReturnAsync(await asking.ConfigureAwait(false), CancellationToken.None).ConfigureAwait(false);
        }
    }

    private void EndHeld()
    {
        Raise(ref _asNewAt, Now);
        Interlocked.Decrement(ref _active);
    }

    private static long RemainingOf(Decision decision) => decision.Rules.Count == 0 ? int.MaxValue : decision.Remaining;

    private void Remember(Decision decision)
    {
        Volatile.Write(ref _lastRemaining, RemainingOf(decision));
        foreach (var rule in decision.Rules)
        {
            if (rule.Rule is { Mode: RuleMode.Enforce, Limit: not ConcurrencySpec })
            {
                Raise(ref _asNewAt, Ticks.Add(Now, rule.ResetAfter.Ticks));
            }
        }
    }

    private static void Raise(ref long value, long least)
    {
        var seen = Volatile.Read(ref value);
        while (seen < least && Interlocked.CompareExchange(ref value, least, seen) is var now && now != seen)
        {
            seen = now;
        }
    }
}
