using System.Diagnostics;

namespace Throttle.Core.Limiters;

/// <summary>A queue of values in one array, which grows and shrinks with its content. An empty queue has no array.</summary>
internal struct Ring<T>
{
    private const int Smallest = 4;
    private T[]? _items;
    private int _head;

    public int Count { get; private set; }

    /// <summary>Whether another item needs a larger array.</summary>
    public readonly bool IsFull => Count == (_items?.Length ?? 0);

    public readonly long Bytes => ArrayBytes.Of(_items);

    public readonly ref T this[int index]
    {
        get
        {
            Debug.Assert(index >= 0 && index < Count, "The index is inside.");
            return ref _items![(_head + index) & (_items.Length - 1)];
        }
    }

    public void Add(T item)
    {
        if (IsFull)
        {
            Resize(_items is null ? Smallest : checked(_items.Length * 2));
        }

        Count++;
        this[Count - 1] = item;
    }

    public void Insert(int index, T item)
    {
        Add(item);
        for (var i = Count - 1; i > index; i--)
        {
            this[i] = this[i - 1];
        }

        this[index] = item;
    }

    public void RemoveFirst()
    {
        this[0] = default!;
        _head = (_head + 1) & (_items!.Length - 1);
        Count--;
        Shrink();
    }

    public void Prepend(IEnumerable<T> items)
    {
        var present = ToArray();
        this = default;
        foreach (var item in items.Concat(present))
        {
            Add(item);
        }
    }

    public readonly T[] ToArray()
    {
        var items = new T[Count];
        for (var i = 0; i < Count; i++)
        {
            items[i] = this[i];
        }

        return items;
    }

    public void RemoveAt(int index)
    {
        if (index < Count / 2)
        {
            for (var i = index; i > 0; i--)
            {
                this[i] = this[i - 1];
            }

            RemoveFirst();
            return;
        }

        for (var i = index; i < Count - 1; i++)
        {
            this[i] = this[i + 1];
        }

        this[Count - 1] = default!;
        Count--;
        Shrink();
    }

    /// <summary>Returns the index of the first matching item from <paramref name="start"/> on, or -1.</summary>
    public readonly int FindIndex(Predicate<T> isWanted, int start = 0)
    {
        for (var i = start; i < Count; i++)
        {
            if (isWanted(this[i]))
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>
    /// Whether the items from two indexes on are equal. The newest items are compared first, because they differ most often.
    /// </summary>
    public readonly bool EndsAs(in Ring<T> other, int start = 0, int otherStart = 0)
    {
        var isSame = Count - start == other.Count - otherStart;
        for (var i = Count - 1; i >= start && isSame; i--)
        {
            isSame = EqualityComparer<T>.Default.Equals(this[i], other[i - start + otherStart]);
        }

        return isSame;
    }

    /// <summary>Returns an independent copy.</summary>
    public readonly Ring<T> Copy()
    {
        var copy = this;
        copy._items = (T[]?)_items?.Clone();
        return copy;
    }

    private void Shrink()
    {
        if (Count == 0)
        {
            (_items, _head) = (null, 0);
        }
        else if (_items!.Length > Smallest && Count <= _items.Length / 4)
        {
            Resize(_items.Length / 2);
        }
    }

    private void Resize(int length)
    {
        var items = new T[length];
        for (var i = 0; i < Count; i++)
        {
            items[i] = this[i];
        }

        (_items, _head) = (items, 0);
    }
}
