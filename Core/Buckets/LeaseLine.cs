using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// The callers that wait in line for one bucket's leases. It has no timer: the bucket's owner calls it when something is due.
/// </summary>
internal sealed class LeaseLine
{
    private static readonly Comparer<BucketWaiter> ByDeadline = Comparer<BucketWaiter>.Create(
        (a, b) => a.DeadlineAt != b.DeadlineAt ? a.DeadlineAt.CompareTo(b.DeadlineAt) : a.Number.CompareTo(b.Number));

    private readonly LinkedList<BucketWaiter> _waiters = new();
    private readonly SortedSet<BucketWaiter> _byDeadline = new(ByDeadline);
    private long _joined;

    public int Count => _waiters.Count;

    /// <summary>
    /// The instant at which a lease is free for the first in line, unless a lease is renewed. <see cref="Ticks.Never"/> when the line is
    /// empty.
    /// </summary>
    public long NextLeaseAt { get; private set; } = Ticks.Never;

    /// <summary>The earliest deadline in line; <see cref="Ticks.Never"/> when the line is empty.</summary>
    public long NextDeadlineAt => _byDeadline.Min?.DeadlineAt ?? Ticks.Never;

    /// <summary>Returns the answer to a newcomer that must not overtake the line.</summary>
    public static LimiterDecision Behind(in LimiterDecision decision) => decision.IsAllowed
        ? LimiterDecision.Refused(decision.Limit, 0, Math.Max(1, decision.ResetAfterTicks), decision.ResetAfterTicks)
        : decision;

    public void Join<TState>(BucketWaiter waiter, scoped ref BucketRef<TState> bucket)
        where TState : struct
    {
        waiter.Number = _joined++;
        waiter.Place = _waiters.AddLast(waiter);
        _byDeadline.Add(waiter);
        Serve(ref bucket);
    }

    /// <summary>Serves the line in order while leases are free.</summary>
    public void Serve<TState>(scoped ref BucketRef<TState> bucket)
        where TState : struct
    {
        NextLeaseAt = Ticks.Never;
        while (_waiters.First is { } first)
        {
            var decision = bucket.AcquireInLine(first.Value.Permits);
            if (decision is { IsAllowed: false, NeverFits: false })
            {
                NextLeaseAt = Ticks.Add(bucket.Now, decision.RetryAfterTicks);
                return;
            }

            Remove(first.Value);
            first.Value.TryAnswer(new(decision));
        }
    }

    /// <summary>Refuses the callers whose deadline has passed, and serves those behind them.</summary>
    public void RefuseLate<TState>(scoped ref BucketRef<TState> bucket)
        where TState : struct
    {
        while (_byDeadline.Min is { } late && late.DeadlineAt <= bucket.Now)
        {
            Remove(late);
            late.TryAnswer(new(Behind(bucket.Peek(late.Permits))));
            Serve(ref bucket);
        }
    }

    /// <summary>Removes a caller.</summary>
    /// <returns>Whether the caller was in line. If so, call <see cref="Serve{TState}"/> for those behind it.</returns>
    public bool TryLeave(BucketWaiter waiter)
    {
        if (waiter.Place?.List != _waiters)
        {
            return false;
        }

        Remove(waiter);
        return true;
    }

    /// <summary>Empties the line and tells every caller to ask again.</summary>
    public void End()
    {
        foreach (var waiter in _waiters)
        {
            waiter.TryAnswer(Answer<LimiterDecision>.Stale);
        }

        _waiters.Clear();
        _byDeadline.Clear();
    }

    private void Remove(BucketWaiter waiter)
    {
        _waiters.Remove(waiter.Place!);
        _byDeadline.Remove(waiter);
    }
}
