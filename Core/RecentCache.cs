using System.Collections.Concurrent;
using System.ComponentModel;

namespace Throttle.Core;

/// <summary>Caches a bounded number of recently used values. Safe from any number of threads.</summary>
/// <remarks>
/// The cache has two generations. A value that is used moves to the young generation. When that holds half of the maximum, it becomes the
/// old generation, and the previous old one is dropped. So frequently used values stay without a list that has to be kept in order.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RecentCache<TKey, TValue>(int maxCount)
    where TKey : notnull
    where TValue : class
{
    private readonly int _maxYoung = Math.Max(1, maxCount / 2);
    private readonly Lock _gate = new();
    private volatile ConcurrentDictionary<TKey, TValue> _young = new();
    private volatile ConcurrentDictionary<TKey, TValue> _old = new();
    private int _youngCount;

    /// <summary>The number of cached values.</summary>
    public int Count => _young.Count + _old.Count;

    /// <summary>Returns the number of values that a large key counts as; null if all count as one.</summary>
    internal Func<TKey, int>? PlacesOf { get; init; }

    /// <summary>Returns the value of a key, or null when it is not cached.</summary>
    public TValue? Find(in TKey key)
    {
        if (_young.TryGetValue(key, out var value))
        {
            return value;
        }

        return _old.TryGetValue(key, out value) ? Add(key, value) : null;
    }

    /// <summary>Adds a value to the cache.</summary>
    /// <returns>The value, or the one that another thread has added in the meantime.</returns>
    public TValue Add(in TKey key, TValue value)
    {
        lock (_gate)
        {
            if (_youngCount >= _maxYoung)
            {
                (_old, _young, _youngCount) = (_young, new(), 0);
            }

            if (_young.TryAdd(key, value))
            {
                _youngCount += PlacesOf?.Invoke(key) ?? 1;
                return value;
            }

            return _young[key];
        }
    }
}
