using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// A token bucket with several bandwidths, such as 20 at once with 10/s, and 1,000 with 1,000/h. A call takes its permits from all
/// bandwidths or from none, and the longest wait applies.
/// </summary>
/// <remarks><see cref="Limit"/> is the smallest capacity. Each bandwidth keeps the bound of <see cref="SteadyRateLimiter"/>.</remarks>
internal sealed class MultiTokenBucket : ILimiter<MultiTokenBucketState>, ILevelLimiter<MultiTokenBucketState>, IShiftingLimiter<MultiTokenBucketState>
{
    /// <summary>The format of saved states.</summary>
    internal static readonly StateKind StateKind = new(2, "several bandwidths");

    private readonly SteadyRate[] _rates;

    /// <summary>Creates a limiter with these bandwidths.</summary>
    /// <param name="bandwidths">1 to <see cref="Limits.MaxBandwidths"/> bandwidths, in any order.</param>
    /// <exception cref="ArgumentOutOfRangeException">A number, or the number of bandwidths, is out of range.</exception>
    public MultiTokenBucket(params IReadOnlyList<Bandwidth> bandwidths)
    {
        if (bandwidths.Count is < 1 or > Limits.MaxBandwidths)
        {
            throw new ArgumentOutOfRangeException(
                nameof(bandwidths), bandwidths.Count, $"There are {bandwidths.Count} bandwidths; use 1 to {Limits.MaxBandwidths}.");
        }

        _rates = [.. bandwidths.Select(b => new SteadyRate(b.Capacity, b.Refill))];
        Limit = _rates.Min(r => r.Capacity);
    }

    /// <inheritdoc/>
    public long Limit { get; }

    /// <inheritdoc/>
    public MultiTokenBucketState Earlier(in MultiTokenBucketState state, long ticks) => state with { Last = Math.Max(0, state.Last - ticks) };

    /// <inheritdoc/>
    public MultiTokenBucketState Create(long now) =>
        new() { Last = now, Levels = Array.ConvertAll(_rates, r => r.Full) };

    /// <inheritdoc/>
    public LimiterDecision Acquire(ref MultiTokenBucketState state, long cost, long now, long maxWaitTicks = 0)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        var decision = Decide(state, cost, now, maxWaitTicks, levels);
        if (cost > 0 && cost <= Limit)
        {
            Store(ref state, levels, now);
        }

        return decision;
    }

    /// <inheritdoc/>
    public LimiterDecision Peek(in MultiTokenBucketState state, long cost, long now, long maxWaitTicks = 0) =>
        Decide(state, cost, now, maxWaitTicks, stackalloc Int128[_rates.Length]);

    /// <inheritdoc/>
    public void ReturnUnrefilled(ref MultiTokenBucketState state, in Grant grant, long now, bool isOverdue)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(state, now, levels);
        Store(ref state, levels, now);
        var lateTicks = state.Last - grant.ValidAt;
        var hasReservations = Wait(levels, 0) > 0;
        for (var i = 0; i < levels.Length; i++)
        {
            if (isOverdue && lateTicks <= LateTolerance.Of(_rates[i]))
            {
                state.Levels[i] = _rates[i].WithUnrefilled(levels[i], grant.Permits, elapsedTicks: 0);
            }
            else if (!hasReservations)
            {
                state.Levels[i] = _rates[i].WithUnrefilled(levels[i], grant.Permits, lateTicks);
            }
        }
    }

    /// <inheritdoc/>
    public long UnrefilledOf(in Grant grant, long now)
    {
        var (permits, elapsed) = (grant.Permits, now - grant.ValidAt);
        return _rates.Min(rate => rate.Unrefilled(permits, elapsed));
    }

    /// <inheritdoc/>
    public bool Return(ref MultiTokenBucketState state, in Grant grant, long now)
    {
        if (grant.Permits <= 0)
        {
            return false;
        }

        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(state, now, levels);
        Store(ref state, levels, now);
        var wait = Wait(levels, 0);
        if (wait > 0 && grant.ValidAt != Ticks.Add(state.Last, wait))
        {
            return false;
        }

        var changed = false;
        for (var i = 0; i < levels.Length; i++)
        {
            var level = Int128.Min(_rates[i].Full, levels[i] + _rates[i].Units(Math.Min(grant.Permits, Limit)));
            changed |= level != levels[i];
            state.Levels[i] = level;
        }

        return changed;
    }

    /// <inheritdoc/>
    public bool UndoNewest(ref MultiTokenBucketState state, in MultiTokenBucketState before, in Grant grant, long now)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(before, Math.Max(now, state.Last), levels);
        Store(ref state, levels, now);
        return true;
    }

    /// <inheritdoc/>
    public long ArrayBytesOf(in MultiTokenBucketState state) => ArrayBytes.Of(state.Levels);

    public MultiTokenBucketState Copy(in MultiTokenBucketState state) =>
        new() { Last = state.Last, Levels = (Int128[])state.Levels.Clone() };

    /// <inheritdoc/>
    /// <remarks>
    /// If the number of bandwidths is unchanged, each is carried over from the one at the same index. Otherwise each new bandwidth is
    /// carried over from every old one, and the lowest result counts. So with <see cref="OnChange.CarryOver"/> a new bandwidth starts with
    /// what the whole old bucket could grant, and a spent bandwidth is never forgotten because another one was full.
    /// </remarks>
    public MultiTokenBucketState CarryOver(
        in MultiTokenBucketState state, ILimiter<MultiTokenBucketState> previous, OnChange onChange, long now)
    {
        var old = (MultiTokenBucket)previous;
        var last = Math.Max(now, state.Last);
        if (onChange == OnChange.Reset)
        {
            return Create(last);
        }

        Span<Int128> before = stackalloc Int128[old._rates.Length];
        old.RiseTo(state, now, before);
        var carried = new MultiTokenBucketState { Last = last, Levels = new Int128[_rates.Length] };
        var isPaired = _rates.Length == before.Length;
        for (var i = 0; i < _rates.Length; i++)
        {
            var level = _rates[i].Full;
            var (first, end) = isPaired ? (i, i + 1) : (0, before.Length);
            for (var j = first; j < end; j++)
            {
                level = Int128.Min(level, _rates[i].CarryOver(before[j], old._rates[j], onChange, keepsUse: false));
            }

            carried.Levels[i] = level;
        }

        return carried;
    }

    /// <inheritdoc/>
    /// <remarks>If the whole limit remains, every bandwidth is full.</remarks>
    public MultiTokenBucketState CreateWith(long remaining, long now) => remaining >= Limit
        ? Create(now)
        : new() { Last = now, Levels = Array.ConvertAll(_rates, r => r.Units(Math.Max(0, remaining))) };

    /// <inheritdoc/>
    public bool IsFresh(in MultiTokenBucketState state, long now)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(state, now, levels);
        return UntilFull(levels) == 0;
    }

    /// <inheritdoc/>
    public bool TrySpendAhead(ref MultiTokenBucketState state, long permits, long now)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(state, now, levels);
        for (var i = 0; i < levels.Length; i++)
        {
            levels[i] = _rates[i].SaveAhead(levels[i], Math.Min(permits, Limits.MaxPermits));
        }

        Store(ref state, levels, now);
        return true;
    }

    /// <inheritdoc/>
    public bool TryCharge(ref MultiTokenBucketState state, long permits, long now)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(state, now, levels);
        for (var i = 0; i < levels.Length; i++)
        {
            levels[i] = _rates[i].Charge(levels[i], Math.Clamp(permits, -Limits.MaxPermits, Limits.MaxPermits));
        }

        Store(ref state, levels, now);
        return true;
    }

    /// <inheritdoc/>
    public long PrefetchTicks(in MultiTokenBucketState state, long now) => _rates.Min(r => r.HalfRefillTicks);

    /// <inheritdoc/>
    public void LeaveRoom(ref MultiTokenBucketState state, long permits, long until, long now)
    {
        Span<Int128> levels = stackalloc Int128[_rates.Length];
        RiseTo(state, now, levels);
        var elapsed = Math.Max(0, until - Math.Max(now, state.Last));
        for (var i = 0; i < levels.Length; i++)
        {
            levels[i] = Int128.Min(levels[i], _rates[i].HighestWith(permits, elapsed));
        }

        Store(ref state, levels, now);
    }

    /// <inheritdoc/>
    /// <remarks>In each bandwidth, both levels rise at the same rate, so the lower one stays lower.</remarks>
    public bool IsAtLeastAsStrict(in MultiTokenBucketState stored, in MultiTokenBucketState actual, long now)
    {
        Span<Int128> low = stackalloc Int128[_rates.Length];
        Span<Int128> high = stackalloc Int128[_rates.Length];
        RiseTo(stored, Math.Max(now, actual.Last), low);
        RiseTo(actual, now, high);
        var covers = true;
        for (var i = 0; i < low.Length; i++)
        {
            covers &= low[i] <= high[i];
        }

        return covers;
    }

    /// <inheritdoc/>
    public byte[] Save(in MultiTokenBucketState state)
    {
        var writer = new StateWriter(StateKind).Add(state.Last).Add((long)_rates.Length);
        for (var i = 0; i < _rates.Length; i++)
        {
            writer.Add(_rates[i].UnitsPerPermit).Add(state.Levels[i]);
        }

        return writer.ToArray();
    }

    /// <inheritdoc/>
    public MultiTokenBucketState Restore(ReadOnlySpan<byte> saved)
    {
        var reader = new StateReader(saved, StateKind);
        var state = new MultiTokenBucketState { Last = reader.Instant(), Levels = new Int128[_rates.Length] };
        var count = reader.Count(itemBytes: 24);
        if (count != _rates.Length)
        {
            throw new FormatException($"The saved state has {count} bandwidths, the limiter {_rates.Length}.");
        }

        for (var i = 0; i < count; i++)
        {
            var unitsPerPermit = reader.Long(1, Limits.MaxPeriodTicks);
            state.Levels[i] = _rates[i].Clamp(_rates[i].Convert(reader.Int128(), unitsPerPermit));
        }

        reader.End();
        return state;
    }

    private static void Store(ref MultiTokenBucketState state, ReadOnlySpan<Int128> levels, long now)
    {
        levels.CopyTo(state.Levels);
        state.Last = Math.Max(now, state.Last);
    }

    private LimiterDecision Decide(
        in MultiTokenBucketState state, long cost, long now, long maxWaitTicks, Span<Int128> levels)
    {
        Limits.CheckCost(cost);
        RiseTo(state, now, levels);
        var seen = Math.Max(now, state.Last);
        if (cost > Limit)
        {
            return LimiterDecision.TooLarge(Limit, Permits(levels), UntilFull(levels));
        }

        var wait = cost == 0 ? 0 : Wait(levels, cost);
        if (wait > Math.Min(maxWaitTicks, Ticks.MaxInstant - seen) && wait > 0)
        {
            return LimiterDecision.Refused(Limit, Permits(levels), wait, UntilFull(levels));
        }

        for (var i = 0; i < levels.Length; i++)
        {
            levels[i] = _rates[i].Take(levels[i], cost, wait);
        }

        var remaining = Permits(levels);
        return LimiterDecision.Allowed(Limit, remaining, wait, UntilFull(levels), new Grant(cost, Ticks.Add(seen, wait)))
            .WithNextPermitAfter(remaining < Limit ? Wait(levels, remaining + 1) : 0);
    }

    private void RiseTo(in MultiTokenBucketState state, long now, Span<Int128> levels)
    {
        var elapsed = Math.Max(0, now - state.Last);
        for (var i = 0; i < levels.Length; i++)
        {
            levels[i] = _rates[i].Rise(state.Levels[i], elapsed);
        }
    }

    /// <summary>Returns the ticks until every bandwidth has the permits.</summary>
    private long Wait(ReadOnlySpan<Int128> levels, long permits)
    {
        long wait = 0;
        for (var i = 0; i < levels.Length; i++)
        {
            wait = Math.Max(wait, _rates[i].TicksUntil(levels[i], _rates[i].Units(permits)));
        }

        return wait;
    }

    private long UntilFull(ReadOnlySpan<Int128> levels)
    {
        long wait = 0;
        for (var i = 0; i < levels.Length; i++)
        {
            wait = Math.Max(wait, _rates[i].TicksUntil(levels[i], _rates[i].Full));
        }

        return wait;
    }

    private long Permits(ReadOnlySpan<Int128> levels)
    {
        var permits = Limit;
        for (var i = 0; i < levels.Length; i++)
        {
            permits = Math.Min(permits, _rates[i].Permits(levels[i]));
        }

        return permits;
    }
}
