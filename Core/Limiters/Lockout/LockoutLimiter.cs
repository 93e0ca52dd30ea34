using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>Adds a lockout to an algorithm: a key that reaches the limit is refused for a fixed time.</summary>
/// <remarks>
/// <para>A grant starts the lockout, never a refusal. So the lockout is stored before anybody learns of it, refusals need no write, and
/// retries do not extend it. Nothing is reserved, because a lockout may begin before the reserved instant.</para>
/// <para>Permits that come back during a lockout are returned as of its start. If the limit would not have been reached without them, the
/// lockout ends. This holds even if their window has closed since, and not for permits that had stopped counting before.</para>
/// </remarks>
internal sealed class LockoutLimiter<TState>(ILimiter<TState> inner, long lockoutTicks)
    : ILimiter<LockoutState<TState>>, ILevelLimiter<LockoutState<TState>>, ICountingLimiter<LockoutState<TState>>
    where TState : struct
{
    private readonly ILimiter<TState> _inner = inner;
    private readonly long _lockoutTicks = lockoutTicks is > 0 and <= Limits.MaxPeriodTicks
        ? lockoutTicks
        : throw new ArgumentOutOfRangeException(nameof(lockoutTicks), lockoutTicks, $"The lockout is {lockoutTicks} ticks; use 0 to 400 days.");

    public long Limit => _inner.Limit;

    public long MaxDebt => _inner.MaxDebt;

    public bool HasLevel => _inner is ILevelLimiter<TState>;

    public long ArrayBytesOf(in LockoutState<TState> state) => _inner.ArrayBytesOf(state.Inner);

    public bool WouldGrow(in LockoutState<TState> state, long now) => _inner.WouldGrow(state.Inner, now);

    public long RetryInsteadOf(long waitTicks, long maxWaitTicks, int ahead) => waitTicks;

    public LockoutState<TState> Create(long now) => new(default, _inner.Create(now));

    /// <remarks>A bucket that is only presumed to be spent, after the loss of a silo, locks nobody out.</remarks>
    public LockoutState<TState> CreateWith(long remaining, long now) => new(default, _inner.CreateWith(remaining, now));

    public LimiterDecision Acquire(ref LockoutState<TState> state, long cost, long now, long maxWaitTicks = 0)
    {
        if (state.Lockout.Holds(now) || cost <= 0 || cost > Limit)
        {
            return Peek(state, cost, now);
        }

        var previous = PreviousCost(state, now);
        var decision = _inner.Acquire(ref state.Inner, cost, now);
        state.Lockout = After(decision, previous);
        return Show(decision, state.Lockout.TicksLeft(now));
    }

    public LimiterDecision Peek(in LockoutState<TState> state, long cost, long now, long maxWaitTicks = 0)
    {
        var (decision, left) = (_inner.Peek(state.Inner, cost, now), state.Lockout.TicksLeft(now));
        if (left == 0)
        {
            return Show(decision, After(decision, PreviousCost(state, now)).TicksLeft(now));
        }

        var present = Show(_inner.Peek(state.Inner, 0, now), left);
        return cost == 0 ? present
            : decision.NeverFits ? LimiterDecision.TooLarge(decision.Limit, 0, present.ResetAfterTicks)
            : LimiterDecision.Refused(decision.Limit, 0, Math.Max(left, decision.RetryAfterTicks), present.ResetAfterTicks);
    }

    public bool Return(ref LockoutState<TState> state, in Grant grant, long now)
    {
        var at = state.Lockout.InnerTime(now);
        var isReturned = _inner.Return(ref state.Inner, state.Lockout.Holds(now) ? grant with { ValidAt = Math.Min(grant.ValidAt, at) } : grant, at);
        Review(ref state, isReturned, now);
        return isReturned;
    }

    public void ReturnUnrefilled(ref LockoutState<TState> state, in Grant grant, long now, bool isOverdue)
    {
        if (_inner is ILevelLimiter<TState> level)
        {
            level.ReturnUnrefilled(ref state.Inner, grant, state.Lockout.InnerTime(now), isOverdue);
            Review(ref state, grant.Permits > 0, now);
        }
        else
        {
            Return(ref state, grant, now);
        }
    }

    public long UnrefilledOf(in Grant grant, long now) => _inner.UnrefilledOf(grant, now);

    public void GiveBack(ref LockoutState<TState> state, long permits, long now)
    {
        _inner.GiveBack(ref state.Inner, permits, state.Lockout.InnerTime(now));
        Review(ref state, permits > 0, now);
    }

    public bool TryCharge(ref LockoutState<TState> state, long permits, long now)
    {
        if (!_inner.TryCharge(ref state.Inner, permits, state.Lockout.InnerTime(now)))
        {
            return false;
        }

        Review(ref state, permits < 0, now);
        if (permits > 0 && !state.Lockout.Holds(now) && _inner.Peek(state.Inner, 0, now) is { Remaining: 0 } spent)
        {
            state.Lockout = Begin(spent.Grant.ValidAt, 1);
        }

        return true;
    }

    public LockoutState<TState> Copy(in LockoutState<TState> state) => new(state.Lockout, _inner.Copy(state.Inner));

    public LockoutState<TState> CarryOver(in LockoutState<TState> state, ILimiter<LockoutState<TState>> previous, OnChange onChange, long now)
    {
        var lockout = state.Lockout.CarriedTo(_lockoutTicks, onChange, now);
        return new(lockout, _inner.CarryOver(state.Inner, ((LockoutLimiter<TState>)previous)._inner, onChange, lockout.InnerTime(now)));
    }

    public bool IsFresh(in LockoutState<TState> state, long now) => !state.Lockout.Holds(now) && _inner.IsFresh(state.Inner, now);

    /// <remarks>Permits that were only spent ahead start no lockout. During a lockout, no grant needs any.</remarks>
    public bool TrySpendAhead(ref LockoutState<TState> state, long permits, long now) =>
        _inner.TrySpendAhead(ref state.Inner, state.Lockout.Holds(now) ? 0 : permits, state.Lockout.InnerTime(now));

    public long UsedOf(in LockoutState<TState> state, long now) =>
        _inner is ICountingLimiter<TState> window ? window.UsedOf(state.Inner, now) : _inner.MissingOf(state.Inner, now);

    public bool TryCount(ref LockoutState<TState> state, long permits, long now) =>
        _inner is ICountingLimiter<TState> window && window.TryCount(ref state.Inner, permits, now);

    public bool TryCountNow(ref LockoutState<TState> state, long permits, long now) =>
        _inner.TryCountNow(ref state.Inner, permits, state.Lockout.InnerTime(now));

    public long MissingOf(in LockoutState<TState> state, long now) =>
        state.Lockout.Holds(now) ? Math.Max(Limit, _inner.MissingOf(state.Inner, state.Lockout.Since)) : _inner.MissingOf(state.Inner, now);

    /// <remarks>The lockouts must be the same, so that a crash brings back none that has been lifted.</remarks>
    public bool IsAtLeastAsStrict(in LockoutState<TState> stored, in LockoutState<TState> actual, long now) =>
        (stored.Lockout.Until == actual.Lockout.Until || !(actual.Lockout.Holds(now) || stored.Lockout.Holds(LatestOf(actual, now))))
        && _inner.IsAtLeastAsStrict(stored.Inner, actual.Inner, now);

    public byte[] Save(in LockoutState<TState> state) => state.Lockout.Write(_inner.Save(state.Inner));

    public LockoutState<TState> Restore(ReadOnlySpan<byte> saved) => new(KeyLockout.Read(saved, out var rest), _inner.Restore(rest));

    /// <summary>Returns an answer of the algorithm as the caller sees it. During a lockout it must be an allowed one.</summary>
    private static LimiterDecision Show(in LimiterDecision decision, long ticksLeft) =>
        ticksLeft == 0 ? decision : LimiterDecision.Allowed(decision.Limit, 0, 0, Math.Max(ticksLeft, decision.ResetAfterTicks), decision.Grant);

    /// <summary>Returns the latest instant that a state has seen, which is later than now if the clock was set back.</summary>
    private long LatestOf(in LockoutState<TState> state, long now) => _inner.Peek(state.Inner, 0, now).Grant.ValidAt;

    // A fresh bucket may have been forgotten, so its past must not matter.
    private long PreviousCost(in LockoutState<TState> state, long now) => _inner.IsFresh(state.Inner, now) ? 0 : state.Lockout.Cost;

    /// <summary>Returns the lockout after an answer of the algorithm.</summary>
    private KeyLockout After(in LimiterDecision decision, long previousCost)
    {
        // Calls of 3 never take the last of 10 permits, yet they reach the limit. A single call of 6 does not.
        var cost = decision.Grant.Permits;
        var needed = Math.Max(1, Math.Min(cost, previousCost));
        return cost == 0 ? new(0, 0, previousCost) : decision.Remaining < needed ? Begin(decision.Grant.ValidAt, needed) : new(0, 0, cost);
    }

    private KeyLockout Begin(long at, long needed) => new(at, Ticks.Add(at, _lockoutTicks), needed);

    /// <summary>Ends a lockout that is over, or that returned permits have made groundless.</summary>
    private void Review(ref LockoutState<TState> state, bool isReturned, long now)
    {
        var isLifted = isReturned && state.Lockout.Holds(now) && _inner.Peek(state.Inner, 0, state.Lockout.Since).Remaining >= state.Lockout.Cost;
        state.Lockout = state.Lockout.At(isLifted ? Ticks.Never : now);
    }
}
