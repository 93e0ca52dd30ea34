using System.Diagnostics;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;

namespace Throttle.Core.Tables;

/// <summary>
/// A hash table from keys to states, stored in arrays of values. Each bucket costs 24 bytes, its state, and the reference to its key. It is
/// not thread-safe: the lock of its stripe guards it.
/// </summary>
internal sealed class BucketTable<TState>
    where TState : struct
{
    private const int Smallest = 4;
    private int[] _heads = [];
    private Entry[] _entries = [];

    // One for each entry; null until a key needs it.
    private UseLog[]? _logs;
    private long[]? _contents;
    private int _used;
    private int _free = -1;

    public int Count { get; private set; }

    /// <summary>The characters of all keys together.</summary>
    public long KeyLength { get; private set; }

    /// <summary>The bytes of contents at each place; empty if no bucket ever had any.</summary>
    public ReadOnlySpan<long> Contents => _contents;

    /// <summary>The number of places in use or free, for iterating over them.</summary>
    public int Places => _used;

    public static int HashOf(string key) => string.GetHashCode(key.AsSpan());

    /// <summary>Returns the state of a key, or a null reference.</summary>
    public ref TState Find(string key, int hash)
    {
        if (_heads.Length > 0)
        {
            var entries = _entries;
            for (var i = _heads[hash & (_heads.Length - 1)] - 1; i >= 0; i = entries[i].Next)
            {
                ref var entry = ref entries[i];
                if (entry.Hash == hash && string.Equals(entry.Key, key, StringComparison.Ordinal))
                {
                    return ref entry.State;
                }
            }
        }

        return ref Unsafe.NullRef<TState>();
    }

    /// <summary>Returns the latest use that belongs to a state of this table.</summary>
    public ref LatestUse LatestOf(ref TState state) => ref _entries[PlaceOf(ref state)].Latest;

    /// <summary>Returns the whole log of a state of this table. It can be a null reference unless the key has a quota.</summary>
    public ref UseLog OpenLog(ref TState state, UseCalendar calendar, bool hasQuota)
    {
        if (_logs is null && !hasQuota)
        {
            return ref Unsafe.NullRef<UseLog>();
        }

        _logs ??= new UseLog[_entries.Length];
        var place = PlaceOf(ref state);
        _entries[place].Latest.MoveTo(ref _logs[place], calendar);
        return ref _logs[place];
    }

    /// <summary>Returns the bytes of contents that are noted for a state of this table.</summary>
    public long ContentOf(ref TState state) => _contents?[PlaceOf(ref state)] ?? 0;

    /// <summary>The same for a key; 0 if it has no bucket.</summary>
    public long ContentOf(string key, int hash)
    {
        if (_contents is null)
        {
            return 0;
        }

        ref var state = ref Find(key, hash);
        return Unsafe.IsNullRef(ref state) ? 0 : ContentOf(ref state);
    }

    /// <summary>Notes the bytes of a bucket's contents, until its key is removed.</summary>
    public void SetContent(ref TState state, long bytes)
    {
        if (bytes != ContentOf(ref state))
        {
            _contents ??= new long[_entries.Length];
            _contents[PlaceOf(ref state)] = bytes;
        }
    }

    /// <summary>Whether adding a key needs larger arrays. That is the moment to look for buckets that can be forgotten.</summary>
    public bool IsFull => _free < 0 && _used == _entries.Length;

    /// <summary>Adds a key that is not in the table, and returns its state there.</summary>
    public ref TState Add(string key, int hash, in TState state)
    {
        if (IsFull)
        {
            Grow();
        }

        var place = _free;
        if (place >= 0)
        {
            _free = _entries[place].Next;
        }
        else
        {
            place = _used++;
        }

        ref var head = ref _heads[hash & (_heads.Length - 1)];
        _entries[place] = new Entry { Key = key, Hash = hash, Next = head - 1, State = state };
        head = place + 1;
        Count++;
        KeyLength += key.Length;
        return ref _entries[place].State;
    }

    /// <summary>Returns the key and the state at a place, from 0 to <see cref="Places"/>. The key is null when the place is free.</summary>
    public ref TState At(int place, out string? key)
    {
        ref var entry = ref _entries[place];
        key = entry.Key;
        return ref entry.State;
    }

    /// <summary>Removes a key.</summary>
    public bool Remove(string key, int hash)
    {
        if (_heads.Length == 0)
        {
            return false;
        }

        ref var head = ref _heads[hash & (_heads.Length - 1)];
        var previous = -1;
        for (var i = head - 1; i >= 0; previous = i, i = _entries[i].Next)
        {
            if (_entries[i].Hash != hash || !string.Equals(_entries[i].Key, key, StringComparison.Ordinal))
            {
                continue;
            }

            if (previous < 0)
            {
                head = _entries[i].Next + 1;
            }
            else
            {
                _entries[previous].Next = _entries[i].Next;
            }

            _contents?[i] = 0;
            KeyLength -= key.Length;
            _entries[i] = new Entry { Next = _free };
            _logs?[i] = default;
            _free = i;
            Count--;
            return true;
        }

        return false;
    }

    /// <summary>Removes all keys.</summary>
    public void Clear()
    {
        (_heads, _entries) = ([], []);
        _logs = null;
        _contents = null;
        KeyLength = 0;
        (_used, _free, Count) = (0, -1, 0);
    }

    /// <summary>Enlarges the arrays by half.</summary>
    public void Grow() => Resize(_entries.Length == 0 ? Smallest : checked(_entries.Length + (_entries.Length / 2)));

    /// <summary>Shrinks the arrays when little of them is used.</summary>
    public void Trim()
    {
        if (_entries.Length > Smallest && Count <= _entries.Length / 4)
        {
            Resize(Math.Max(Smallest, Count + (Count / 2)));
        }
    }

    private nint PlaceOf(ref TState state) => Unsafe.ByteOffset(ref _entries[0].State, ref state) / Unsafe.SizeOf<Entry>();

    /// <summary>Moves all entries to arrays of another length, without gaps.</summary>
    private void Resize(int length)
    {
        Debug.Assert(length >= Count, "Nothing is dropped.");
        var old = _entries;
        var oldLogs = _logs;
        var oldContents = _contents;
        var places = _used;
        var heads = 1;
        while (heads < length)
        {
            heads *= 2;
        }

        _heads = new int[heads];
        _entries = new Entry[length];
        _logs = oldLogs is null ? null : new UseLog[length];
        _contents = oldContents is null ? null : new long[length];
        (_used, _free) = (0, -1);
        for (var i = 0; i < places; i++)
        {
            if (old[i].Key is not null)
            {
                ref var head = ref _heads[old[i].Hash & (heads - 1)];
                _entries[_used] = old[i] with { Next = head - 1 };
                _logs?[_used] = oldLogs![i];
                _contents?[_used] = oldContents![i];
                head = ++_used;
            }
        }
    }

    private record struct Entry
    {
        public string? Key;
        public int Hash;
        public int Next;
        public LatestUse Latest;
        public TState State;
    }
}
