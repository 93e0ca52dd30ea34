using System.Collections.Concurrent;
using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Prefetching;

/// <summary>
/// All <see cref="PermitSupply"/> objects of a client. Unused permits go back when nobody has asked for a while, and when the client stops. Safe
/// from any number of threads.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PermitSupplies : IDisposable
{
    private readonly ConcurrentDictionary<PermitSupply, bool> _supplies = new();
    private readonly MonotonicClock _clock;
    private readonly ITimer _timer;
    private int _isWatching;
    private volatile bool _isStopped;

    /// <summary>Creates the supplies of a client.</summary>
    /// <param name="time">The clock and its timers.</param>
    /// <param name="most">The most permits to hold of one bucket, 0 or more. With 0, none are taken ahead.</param>
    public PermitSupplies(TimeProvider time, long most)
    {
        ArgumentNullException.ThrowIfNull(time);
        ArgumentOutOfRangeException.ThrowIfNegative(most);
        (_clock, Most) = (new(time), most);
        _timer = time.CreateTimer(_ => ReturnIdle(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Whether new supplies may be added.</summary>
    public bool IsOpen => Most > 0 && !_isStopped;

    /// <summary>The current time in ticks.</summary>
    public long Now => _clock.Now;

    /// <summary>The supplies that are in use, in no particular order.</summary>
    public IEnumerable<PermitSupply> Active => _supplies.Select(pair => pair.Key);

    /// <summary>The most permits to hold of one bucket.</summary>
    internal long Most { get; }

    /// <summary>Adds a supply that callers can now find.</summary>
    public void Add(PermitSupply supply)
    {
        _supplies.TryAdd(supply, true);
        Watch();
    }

    /// <summary>Returns all permits. Completes when the buckets have them.</summary>
    public Task StopAsync()
    {
        _isStopped = true;
        return Task.WhenAll(Active.Select(supply => supply.EndAsync()));
    }

    /// <summary>Stops looking for unused permits.</summary>
    public void Dispose() => _timer.Dispose();

    /// <returns>Whether the supply was in use.</returns>
    internal bool Remove(PermitSupply supply) => _supplies.TryRemove(supply, out _);

    private void ReturnIdle()
    {
        var now = _clock.Now;
        Volatile.Write(ref _isWatching, 0);
        foreach (var supply in Active)
        {
            if (supply.IsIdle(now))
            {
                _ = supply.EndAsync();
            }
        }

        if (!_supplies.IsEmpty)
        {
            Watch();
        }
    }

    /// <summary>Looks for idle supplies after an interval.</summary>
    private void Watch()
    {
        if (Interlocked.Exchange(ref _isWatching, 1) == 0)
        {
            _timer.Change(new TimeSpan(PermitSupply.IntervalTicks), Timeout.InfiniteTimeSpan);
        }
    }
}
