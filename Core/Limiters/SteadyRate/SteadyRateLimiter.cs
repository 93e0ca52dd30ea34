using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>The common part of token bucket, GCRA and leaky bucket: one level that rises at a steady rate, with exact arithmetic.</summary>
/// <remarks>
/// In any interval, at most capacity + rate × interval is admitted, counted at the granted instants. This bound is exact: it includes
/// reservations and their rounding to ticks. Permits that are returned after their instant reduce the admitted ones from then on, but not
/// before. A bucket cannot know what would have overflowed in the meantime.
/// </remarks>
internal abstract class SteadyRateLimiter : ILimiter<TokenBucketState>, ILevelLimiter<TokenBucketState>, IShiftingLimiter<TokenBucketState>
{
    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(1, "level");

    private readonly SteadyRate _rate;

    // The most permits that a call can take if it waits. It is above the limit when debt is allowed.
    private readonly long _mostPermits;

    private protected SteadyRateLimiter(long capacity, Rate rate, long debt = 0)
    {
        _rate = new(capacity, rate);
        _mostPermits = debt >= 0 && debt <= Limits.MaxPermits - capacity
            ? capacity + debt
            : throw new ArgumentOutOfRangeException(nameof(debt), debt, $"debt is {debt}; use 0 to {Limits.MaxPermits - capacity}.");
    }

    /// <inheritdoc/>
    public long Limit => _rate.Capacity;

    /// <inheritdoc/>
    public long MaxDebt => _mostPermits - Limit;

    /// <summary>Whether <see cref="OnChange.CarryOver"/> keeps the used permits instead of the remaining ones.</summary>
    private protected virtual bool KeepsUse => false;

    /// <inheritdoc/>
    public TokenBucketState Create(long now) => new(_rate.Full, now);

    /// <inheritdoc/>
    public TokenBucketState Earlier(in TokenBucketState state, long ticks) => state with { Last = Math.Max(0, state.Last - ticks) };

    /// <inheritdoc/>
    public LimiterDecision Acquire(ref TokenBucketState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        if (_rate.TryTake(ref state, cost, now, out var taken))
        {
            return taken;
        }

        if (cost == 0 || cost > _mostPermits)
        {
            return Decide(state, cost, now, maxWaitTicks, out _);
        }

        var decision = Decide(state, cost, now, maxWaitTicks, out var next);
        state = next;
        return decision;
    }

    /// <inheritdoc/>
    public LimiterDecision Peek(in TokenBucketState state, long cost, long now, long maxWaitTicks = 0)
    {
        Limits.CheckCost(cost);
        return Decide(state, cost, now, maxWaitTicks, out _);
    }

    /// <inheritdoc/>
    /// <remarks>
    /// The permits of a reservation come back, but not what overflowed because its wait was rounded up to a tick. Afterwards, the
    /// reservation before it may not be recognized as the latest one. <see cref="UndoNewest"/> is exact.
    /// </remarks>
    public bool Return(ref TokenBucketState state, in Grant grant, long now)
    {
        if (grant.Permits <= 0)
        {
            return false;
        }

        state = At(state, now);
        var level = state.Level;
        if (level < 0 && grant.ValidAt != Ticks.Add(state.Last, _rate.TicksUntil(level, 0)))
        {
            return false;
        }

        state.Level = Int128.Min(_rate.Full, level + _rate.Units(Math.Min(grant.Permits, _mostPermits)));
        return state.Level != level;
    }

    /// <inheritdoc/>
    public void ReturnUnrefilled(ref TokenBucketState state, in Grant grant, long now, bool isOverdue)
    {
        state = At(state, now);
        state.Level = _rate.WithUnrefilled(state.Level, grant.Permits, state.Last - grant.ValidAt);
    }

    /// <inheritdoc/>
    public long UnrefilledOf(in Grant grant, long now) => _rate.Unrefilled(grant.Permits, now - grant.ValidAt);

    /// <inheritdoc/>
    public bool UndoNewest(ref TokenBucketState state, in TokenBucketState before, in Grant grant, long now)
    {
        state = At(before, Math.Max(now, state.Last));
        return true;
    }

    /// <inheritdoc/>
    public TokenBucketState CarryOver(in TokenBucketState state, ILimiter<TokenBucketState> previous, OnChange onChange, long now)
    {
        var old = ((SteadyRateLimiter)previous)._rate;
        var last = Math.Max(now, state.Last);
        if (onChange == OnChange.Reset)
        {
            return Create(last);
        }

        var level = old.Rise(state.Level, last - state.Last);
        return new(_rate.CarryOver(level, old, onChange, KeepsUse), last);
    }

    /// <summary>Converts a state of other numbers so that the bucket is full at the same instant.</summary>
    internal TokenBucketState KeepArrivalTime(in TokenBucketState state, SteadyRateLimiter previous, long now)
    {
        var present = previous.At(state, now);
        return new(_rate.FullTogetherWith(present.Level, previous._rate), present.Last);
    }

    /// <inheritdoc/>
    public TokenBucketState CreateWith(long remaining, long now) => new(_rate.Units(Math.Clamp(remaining, 0, Limit)), now);

    /// <inheritdoc/>
    public bool IsFresh(in TokenBucketState state, long now) => At(state, now).Level == _rate.Full;

    /// <inheritdoc/>
    public bool TrySpendAhead(ref TokenBucketState state, long permits, long now)
    {
        state = At(state, now);
        state.Level = _rate.SaveAhead(state.Level, Math.Min(permits, Limits.MaxPermits));
        return true;
    }

    /// <inheritdoc/>
    public bool TryCharge(ref TokenBucketState state, long permits, long now)
    {
        state = At(state, now);
        state.Level = _rate.Charge(state.Level, Math.Clamp(permits, -Limits.MaxPermits, Limits.MaxPermits));
        return true;
    }

    /// <inheritdoc/>
    public virtual long PrefetchTicks(in TokenBucketState state, long now) => _rate.HalfRefillTicks;

    /// <inheritdoc/>
    public void LeaveRoom(ref TokenBucketState state, long permits, long until, long now)
    {
        state = At(state, now);
        state.Level = Int128.Min(state.Level, _rate.HighestWith(permits, Math.Max(0, until - state.Last)));
    }

    /// <inheritdoc/>
    public long MissingOf(in TokenBucketState state, long now) => _rate.PermitsUp(_rate.Full - At(state, now).Level);

    /// <summary>Returns the whole permits in the bucket, rounded down; negative when it is in debt.</summary>
    internal long LevelOf(in TokenBucketState state, long now) => Limit - MissingOf(state, now);

    /// <inheritdoc/>
    /// <remarks>Both levels rise at the same rate, so the lower one stays lower.</remarks>
    public bool IsAtLeastAsStrict(in TokenBucketState stored, in TokenBucketState actual, long now)
    {
        var seen = Math.Max(now, actual.Last);
        return At(stored, seen).Level <= At(actual, seen).Level;
    }

    /// <inheritdoc/>
    public byte[] Save(in TokenBucketState state) =>
        new StateWriter(StateKind).Add(state.Last).Add(_rate.UnitsPerPermit).Add(state.Level).ToArray();

    /// <inheritdoc/>
    public TokenBucketState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var last = reader.Instant();
        var unitsPerPermit = reader.Long(1, Limits.MaxPeriodTicks);
        var level = reader.Int128();
        reader.End();
        return new(_rate.Clamp(_rate.Convert(level, unitsPerPermit)), last);
    }

    public long RetryInsteadOf(long waitTicks, long maxWaitTicks, int ahead) => RetryIn(default, waitTicks, maxWaitTicks);

    /// <summary>Returns the ticks until the level is full, counted from the latest instant that the state has seen.</summary>
    private protected long TicksUntilFull(in TokenBucketState state) => UntilFull(state.Level);

    /// <summary>Whether a call that has to wait is granted.</summary>
    /// <param name="state">The current level.</param>
    /// <param name="wait">The wait that the call needs, at least 1.</param>
    /// <param name="maxWaitTicks">The longest acceptable wait.</param>
    /// <returns>0 when it is granted. Otherwise the time until the same call would be granted if nobody else came.</returns>
    private protected virtual long RetryIn(in TokenBucketState state, long wait, long maxWaitTicks) =>
        wait > Math.Min(maxWaitTicks, Ticks.MaxInstant - state.Last) ? wait : 0;

    private TokenBucketState At(in TokenBucketState state, long now) =>
        now > state.Last ? new(_rate.Rise(state.Level, now - state.Last), now) : state;

    private LimiterDecision Decide(
        in TokenBucketState state, long cost, long now, long maxWaitTicks, out TokenBucketState next)
    {
        next = At(state, now);
        var level = next.Level;
        var wait = cost == 0 || cost > _mostPermits ? 0 : _rate.TicksUntil(level, _rate.Units(cost));
        var retry = wait > 0 ? RetryIn(next, wait, maxWaitTicks) : 0;

        // A bucket never holds more than its capacity. So a call for more that does not wait for the debt could never succeed.
        if (cost > _mostPermits || (retry > 0 && cost > Limit))
        {
            return LimiterDecision.TooLarge(Limit, _rate.Permits(level), UntilFull(level));
        }

        if (retry > 0)
        {
            return LimiterDecision.Refused(Limit, _rate.Permits(level), retry, UntilFull(level));
        }

        level = _rate.Take(level, cost, wait);
        next.Level = level;
        return LimiterDecision.Allowed(
            Limit, _rate.Permits(level), wait, UntilFull(level), new Grant(cost, Ticks.Add(next.Last, wait)));
    }

    private long UntilFull(Int128 level) => _rate.TicksUntil(level, _rate.Full);
}
