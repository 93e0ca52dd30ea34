using System.Collections.Concurrent;
using System.ComponentModel;
using System.Security.Cryptography;

namespace Throttle.Core.Regions;

/// <summary>
/// The permits that this region has granted from shared buckets, as a log of versions. Each change gets the next version, and replaces the
/// previous entry of the same count. Counting a permit only locks one count for an addition.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnCounts
{
    private const int MinCompacted = 1_000;

    // Counts of buckets that are here have the place 0. Counts from elsewhere have their id as the place.
    private readonly ConcurrentDictionary<(string Rule, string Key, long Place), OwnCount> _counts = new();
    private readonly ConcurrentQueue<OwnCount> _changed = new();
    private readonly Lock _reading = new();
    private readonly List<(long Version, OwnCount Count)> _log = [];
    private long _version;
    private long _lastId = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) & (long.MaxValue >> 1);

    /// <summary>Called after a change, at most once until the log is read. It must not block.</summary>
    public Action? Changed { get; set; }

    /// <summary>The number of counts.</summary>
    public int Count => _counts.Count;

    /// <summary>The version of the latest change.</summary>
    public long Version
    {
        get
        {
            lock (_reading)
            {
                TakeChanges();
                return _version;
            }
        }
    }

    /// <summary>Counts permits that were granted or returned here.</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="key">The key of the bucket.</param>
    /// <param name="consumed">The permits granted.</param>
    /// <param name="returned">The permits returned.</param>
    /// <param name="newAt">When the bucket will be fresh again, in ticks; 0 when unknown.</param>
    public void Add(string rule, string key, long consumed, long returned, long newAt = 0)
    {
        while (!TryAdd(_counts.GetOrAdd((rule, key, 0), static (k, log) => new(k.Rule, k.Key, log.NextId()), this), consumed, returned, newAt))
        {
            // The count was dropped in this moment. The next round creates a new one.
        }
    }

    /// <summary>Returns the count of a bucket that is here, or null.</summary>
    public (long Id, long Consumed, long Returned)? Find(string rule, string key)
    {
        if (!_counts.TryGetValue((rule, key, 0), out var count))
        {
            return null;
        }

        lock (count)
        {
            return count.IsGone ? null : (count.Id, count.Consumed, count.Returned);
        }
    }

    /// <summary>Continues the count of a bucket that has moved here. Nobody else counts that bucket during the call.</summary>
    public void Adopt(string rule, string key, (long Id, long Consumed, long Returned) begun, long newAt)
    {
        var (id, consumed, returned) = begun;
        if (_counts.TryGetValue((rule, key, 0), out var before) && before.Id != id && _counts.TryRemove((rule, key, 0), out before))
        {
            // The previous count must still be sent, so it moves to a place of its own.
            _counts.TryAdd((rule, key, before.Id), before);
        }

        Raise(_counts.GetOrAdd((rule, key, 0), static (k, i) => new(k.Rule, k.Key, i), id), consumed, returned, newAt);
    }

    /// <summary>Merges a count from elsewhere. The larger numbers win, so late and repeated entries do no harm.</summary>
    /// <param name="entry">The count. Its start is 0 when it is older than this log.</param>
    public void Merge(in RegionEntry entry)
    {
        var isOlder = entry.Start == 0;
        while (!Raise(
            _counts.GetOrAdd((entry.Rule, entry.Key, entry.Count), static (k, older) => new(k.Rule, k.Key, k.Place) { IsOlder = older }, isOlder),
            entry.Consumed,
            entry.Returned,
            newAt: 0))
        {
            // The count was dropped in this moment.
        }
    }

    /// <summary>Updates the time at which a bucket will be fresh, after it was charged.</summary>
    public void Note(string rule, string key, long newAt)
    {
        if (_counts.TryGetValue((rule, key, 0), out var count))
        {
            lock (count)
            {
                count.NewAt = newAt;
            }
        }
    }

    /// <summary>Returns when a bucket that is counted here will be fresh, in ticks; 0 when it is not counted.</summary>
    public long NewAtOf(string rule, string key) => _counts.TryGetValue((rule, key, 0), out var count) ? count.NewAt : 0;

    /// <summary>Reads the changes after a version, in order, while <paramref name="take"/> accepts them.</summary>
    /// <param name="after">The version that the reader has.</param>
    /// <param name="take">Accepts an entry, without its missing permits, or ends the page.</param>
    /// <returns>The version that the reader has afterwards, and whether that is the latest one.</returns>
    public (long Through, bool IsLast) Read(long after, Func<RegionEntry, bool> take)
    {
        lock (_reading)
        {
            TakeChanges();
            var through = after;
            for (var i = FirstAfter(after); i < _log.Count; i++)
            {
                var (version, count) = _log[i];
                if (count.Version != version || count.IsGone)
                {
                    continue;
                }

                if (!take(EntryOf(count)))
                {
                    return (through, false);
                }

                through = version;
            }

            return (Math.Max(after, _version), true);
        }
    }

    /// <summary>Drops the counts of buckets that are fresh again. Their debt is repaid, so peers do not need them any more.</summary>
    /// <param name="isNew">Whether the bucket of a count is fresh.</param>
    public void Sweep(Func<OwnCount, bool> isNew)
    {
        lock (_reading)
        {
            TakeChanges();
            foreach (var (place, count) in _counts)
            {
                // A permit that is granted from now on marks the count first, or creates a new one.
                if (!isNew(count))
                {
                    continue;
                }

                lock (count)
                {
                    count.IsGone = !count.IsDirty;
                    if (count.IsGone)
                    {
                        _counts.TryRemove(new(place, count));
                    }
                }
            }

            Compact();
        }
    }

    /// <summary>Drops the counts of some buckets, even if no peer has them yet. A peer that starts anew would otherwise get their keys again.</summary>
    /// <param name="isErased">Whether to drop the counts of a rule and a key.</param>
    internal void Erase(Func<string, string, bool> isErased)
    {
        lock (_reading)
        {
            foreach (var (place, count) in _counts.Where(pair => isErased(pair.Key.Rule, pair.Key.Key)))
            {
                lock (count)
                {
                    count.IsGone = true;
                    _counts.TryRemove(new(place, count));
                }
            }

            TakeChanges();
            Compact();
        }
    }

    private static RegionEntry EntryOf(OwnCount count)
    {
        lock (count)
        {
            return new(count.Rule, count.Key, count.Id, count.Start, count.Version, count.Consumed, count.Returned, 0);
        }
    }

    private static long Sum(long a, long b) => a > long.MaxValue - b ? long.MaxValue : a + b;

    private long NextId() => 1 + (Interlocked.Increment(ref _lastId) & (long.MaxValue >> 1));

    private bool TryAdd(OwnCount count, long consumed, long returned, long newAt)
    {
        lock (count)
        {
            if (count.IsGone)
            {
                return false;
            }

            count.Consumed = Sum(count.Consumed, consumed);

            // Clients may return permits that they never took. That concerns only the bucket, not other regions.
            count.Returned = Math.Min(count.Consumed, Sum(count.Returned, returned));
            count.NewAt = newAt;
            return Mark(count);
        }
    }

    /// <returns>Whether the count is still in the log.</returns>
    private bool Raise(OwnCount count, long consumed, long returned, long newAt)
    {
        lock (count)
        {
            if (count.IsGone)
            {
                return false;
            }

            var isNew = count.Version == 0 && !count.IsDirty;
            var isRaised = consumed > count.Consumed || returned > count.Returned;
            (count.Consumed, count.Returned) = (Math.Max(count.Consumed, consumed), Math.Max(count.Returned, returned));
            count.NewAt = newAt;
            return (!isNew && !isRaised) || Mark(count);
        }
    }

    private bool Mark(OwnCount count)
    {
        if (!count.IsDirty)
        {
            count.IsDirty = true;
            _changed.Enqueue(count);
            Changed?.Invoke();
        }

        return true;
    }

    private void TakeChanges()
    {
        // Changes that arrive during the loop are left for the next call. Under load, the loop would never end.
        for (var left = _changed.Count; left > 0 && _changed.TryDequeue(out var count); left--)
        {
            lock (count)
            {
                count.IsDirty = false;
                count.Version = ++_version;
                count.Start = count.Start == 0 && !count.IsOlder ? _version : count.Start;
            }

            _log.Add((_version, count));
        }

        if (_log.Count > MinCompacted && _log.Count > _counts.Count * 2)
        {
            Compact();
        }
    }

    private void Compact() => _log.RemoveAll(item => item.Count.IsGone || item.Count.Version != item.Version);

    private int FirstAfter(long after)
    {
        var (low, high) = (0, _log.Count);
        while (low < high)
        {
            var middle = low + ((high - low) / 2);
            (low, high) = _log[middle].Version > after ? (low, middle) : (middle + 1, high);
        }

        return low;
    }
}
