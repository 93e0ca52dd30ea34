using System.Runtime.InteropServices;
using Throttle.Core.Budgets;

namespace Throttle.Core.Usage;

/// <summary>
/// Counts the most frequent keys in bounded memory, as the space-saving algorithm does: when the table is full, the smaller half of the keys
/// leaves it, and a key that comes back starts at the largest count that left. Not safe for concurrent use.
/// </summary>
/// <remarks>
/// A count is never too low. It is too high by at most the key's error, which is at most twice the sum of all counts divided by the number of
/// keys in the table. Counts of a sample are uncertain, too; see <see cref="Read"/>.
/// </remarks>
internal sealed class KeyCounts
{
    // With a probability of 99.9 %, a sampled count differs from the true one by no more than these bounds: ln(2 / 0.001).
    private const double Doubt = 7.6;

    // So many keys stay, however long they are.
    private const int FewKeys = 16;

    private readonly Dictionary<string, Entry> _keys = new(StringComparer.Ordinal);

    // A long key takes several places of the table.
    private int _places;

    // No key outside the table has a larger count.
    private long _missing;

    // The most decisions that one member of the sample stood for.
    private int _weight = 1;

    /// <summary>The number of keys in the table.</summary>
    public int Count => _keys.Count;

    /// <summary>Counts a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="weight">The number of decisions that this one stands for.</param>
    /// <param name="maxKeys">The size of the table, 2 or more.</param>
    public void Add(string key, int weight, int maxKeys)
    {
        ref var entry = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key, out var isKnown);
        if (!isKnown)
        {
            entry.Error = _missing;
            _places += MemoryBudget.PlacesOf(key);
        }

        if (weight == 1)
        {
            entry.Counted++;
        }
        else
        {
            entry.Estimated += weight;
            _weight = Math.Max(_weight, weight);
        }

        if (_places > maxKeys && _keys.Count > Math.Min(maxKeys, FewKeys))
        {
            Shrink(Math.Min(maxKeys, _keys.Count) / 2);
        }
    }

    /// <summary>Returns the keys with the largest counts, the largest first.</summary>
    /// <param name="rule">The rule of the keys.</param>
    /// <param name="most">The most keys to return.</param>
    public TopKeys Read(string rule, int most)
    {
        TopKey[] all = [.. _keys.Select(pair => Bound(rule, pair.Key, pair.Value)).OrderByDescending(key => key.Count)];
        return new(rule, all.Length > most ? all[most].Count : _missing + Bound(rule, "", default).Count, [.. all.Take(most)]);
    }

    /// <summary>Removes keys.</summary>
    public void Remove(Func<string, bool> isRemoved)
    {
        foreach (var key in _keys.Keys.Where(isRemoved))
        {
            Forget(key);
        }
    }

    private void Forget(string key)
    {
        _keys.Remove(key);
        _places -= MemoryBudget.PlacesOf(key);
    }

    private void Shrink(int size)
    {
        var counts = new long[_keys.Count];
        var i = 0;
        foreach (var entry in _keys.Values)
        {
            counts[i++] = entry.Total;
        }

        Array.Sort(counts);

        // Every key has at least the count that left before, so this also raises the floor for keys that come back.
        _missing = counts[^(size + 1)];
        foreach (var (key, entry) in _keys)
        {
            if (entry.Total <= _missing)
            {
                Forget(key);
            }
        }
    }

    /// <summary>Returns the bounds of a key's true count. Only the sampled part of it is uncertain.</summary>
    private TopKey Bound(string rule, string key, in Entry entry)
    {
        var doubt = _weight == 1 ? 0 : Doubt * _weight;
        var high = entry.Total + (long)(doubt + Math.Sqrt((doubt * doubt) + (2 * doubt * (entry.Estimated + entry.Error))));
        var low = entry.Counted + Math.Max(0, entry.Estimated - (long)Math.Sqrt(2 * doubt * entry.Estimated));
        return new(rule, key, high, high - low);
    }

    /// <summary>The count of a key.</summary>
    private struct Entry
    {
        /// <summary>Decisions that were counted one by one.</summary>
        public long Counted;

        /// <summary>Decisions that members of a sample stand for.</summary>
        public long Estimated;

        /// <summary>The most decisions before the key entered the table.</summary>
        public long Error;

        public readonly long Total => Counted + Estimated + Error;
    }
}
