namespace Throttle.Core.Queues;

/// <summary>Remembers the delivery times of the last keys of a rule, for queues without measurements. Safe for concurrent use.</summary>
internal sealed class RuleTimes
{
    private const int MostKeys = 8;

    // One slow customer says nothing about the others.
    private const int FewestWitnesses = 3;

    // Hashes, because an erased key must not stay here.
    private readonly OrderedDictionary<int, long> _times = [];

    public void Note(string key, long ticks)
    {
        var hash = key.GetHashCode(StringComparison.Ordinal);
        lock (_times)
        {
            _times.Remove(hash);
            _times.Add(hash, ticks);
            if (_times.Count > MostKeys)
            {
                _times.RemoveAt(0);
            }
        }
    }

    /// <summary>Returns the earlier time of this key, or that of the fastest of several others; otherwise 0.</summary>
    public long Guess(string key)
    {
        lock (_times)
        {
            if (_times.TryGetValue(key.GetHashCode(StringComparison.Ordinal), out var own))
            {
                return own;
            }

            return _times.Count < FewestWitnesses ? 0 : _times.Values.Min();
        }
    }
}
