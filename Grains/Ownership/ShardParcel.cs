namespace Throttle.Grains.Ownership;

/// <summary>The rows of a closed <see cref="Shard"/>, which answer nothing. Use it under the shard's lock.</summary>
internal sealed class ShardParcel
{
    private const int MostPageItems = 2_000;
    private const int EnoughPageBytes = 1_000_000;

    private readonly Dictionary<(string Owner, string Key), ShardItem> _items = [];
    private ShardPage? _sent;

    public IReadOnlyCollection<ShardItem> Items => _items.Values;

    public ShardSeal? Seal { get; set; }

    /// <summary>Whether the shard has all rows with which it has closed. A lost silo may have taken some.</summary>
    /// <param name="packed">The number of its further rows, outside of the parcel.</param>
    public bool IsWholeWith(int packed) => _items.Count + packed == Seal?.Rows;

    /// <summary>Adds a row. A row that comes twice has the same state, because it answers nowhere before all copies but one are deleted.</summary>
    public void Add(ShardItem item) => _items[(item.Owner, item.Key)] = item;

    /// <summary>Deletes the last page if the id is its own.</summary>
    /// <returns>Whether it was.</returns>
    public bool Acknowledge(long id)
    {
        if (_sent is not { } sent || sent.Id != id)
        {
            return false;
        }

        Array.ForEach(sent.Items, item => _items.Remove((item.Owner, item.Key)));
        _sent = null;
        return true;
    }

    /// <summary>Ignores a late acknowledgement of the last page, because its rows may come back in an opening of this silo.</summary>
    public void Recall() => _sent = null;

    /// <summary>Returns the page that is not acknowledged, or else a new one with this id.</summary>
    public ShardPage NextPage(long id)
    {
        var bytes = 0L;
        return _sent ??= new(id, [.. _items.Values.Take(MostPageItems).TakeWhile(Fits)], Seal);

        bool Fits(ShardItem item)
        {
            var fits = bytes < EnoughPageBytes;
            bytes += item.Key.Length + (item.Bucket?.Size ?? 0);
            return fits;
        }
    }
}
