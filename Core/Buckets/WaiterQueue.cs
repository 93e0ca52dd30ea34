using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>Waiting callers that keep their instants: they have a booking, or their bucket was reset or replaced.</summary>
internal sealed class WaiterQueue
{
    private Ring<GrantWaiter> _waiters;

    public int Count => _waiters.Count;

    /// <summary>The earliest instant; <see cref="Ticks.Never"/> when the queue is empty.</summary>
    public long NextDueAt => _waiters.Count > 0 ? _waiters[0].DueAt : Ticks.Never;

    public void Add(GrantWaiter waiter)
    {
        var place = _waiters.Count;
        while (place > 0 && _waiters[place - 1].DueAt > waiter.DueAt)
        {
            place--;
        }

        _waiters.Insert(place, waiter);
    }

    /// <summary>Serves the callers that are due by <paramref name="now"/>, in order.</summary>
    public void CompleteDue(long now)
    {
        while (_waiters.Count > 0 && _waiters[0].DueAt <= now)
        {
            _waiters[0].TryComplete();
            _waiters.RemoveFirst();
        }
    }

    /// <summary>Removes a caller that has left. No permits are returned.</summary>
    public bool Remove(GrantWaiter waiter)
    {
        var place = _waiters.FindIndex(t => t == waiter);
        if (place >= 0)
        {
            _waiters.RemoveAt(place);
        }

        return place >= 0;
    }
}
