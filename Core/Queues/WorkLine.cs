using Throttle.Core.Limiters;

namespace Throttle.Core.Queues;

/// <summary>The items of one key that wait or are being delivered, in the order of their arrival.</summary>
internal sealed class WorkLine
{
    private Ring<WorkItem> _items;

    public int Count => _items.Count;

    public long Bytes { get; private set; }

    /// <summary>The number of items at the front that may have been tried. Those behind them never change.</summary>
    public int Front { get; private set; }

    public WorkItem this[int place]
    {
        get => _items[place];
        set
        {
            Bytes += value.Bytes - _items[place].Bytes;
            Front = Math.Max(Front, place + 1);
            _items[place] = value;
        }
    }

    /// <summary>Returns the place of an item, or -1.</summary>
    public int PlaceOf(string id) => _items.FindIndex(item => string.Equals(item.Id, id, StringComparison.Ordinal));

    public WorkItem[] ToArray() => _items.ToArray();

    public void Add(WorkItem item)
    {
        _items.Add(item);
        Bytes += item.Bytes;
    }

    public void Prepend(WorkItem[] earlier)
    {
        var tried = Array.FindLastIndex(earlier, item => item.Attempts > 0 || item.NotBefore > 0) + 1;
        Front = Front > 0 ? earlier.Length + Front : tried;
        Bytes += earlier.Sum(item => (long)item.Bytes);
        _items.Prepend(earlier);
    }

    public WorkItem RemoveAt(int place)
    {
        var item = _items[place];
        _items.RemoveAt(place);
        Bytes -= item.Bytes;
        if (place < Front)
        {
            Front--;
        }

        return item;
    }
}
