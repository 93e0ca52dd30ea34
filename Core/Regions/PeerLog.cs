using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>Tracks which pages of a peer were received. For one caller at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class PeerLog(long incarnation)
{
    private readonly Queue<long> _ended = new();
    private long _incarnation = incarnation;

    // No complete set of pages was received yet. So unknown counts may be older than this node.
    private bool _isNewcomer = true;

    /// <summary>The version up to which all pages were received.</summary>
    public long Through { get; private set; }

    /// <summary>Receives a page. A page that starts after a gap is ignored.</summary>
    /// <param name="page">The page.</param>
    /// <param name="take">Receives each new entry, and whether a count that is unknown so far was followed from its start.</param>
    /// <returns>The number of new entries.</returns>
    /// <exception cref="RegionException">The page is from an earlier run of the peer.</exception>
    public int Hear(RegionPage page, Action<RegionEntry, bool> take)
    {
        Follow(page);
        if (page.After > Through)
        {
            return 0;
        }

        var (before, news) = (Through, 0);
        foreach (var entry in page.Entries)
        {
            if (entry.Version > before)
            {
                news++;
                take(entry, !_isNewcomer && entry.Start > before);
            }
        }

        Through = Math.Max(Through, page.Through);
        _isNewcomer &= !page.IsLast;
        return news;
    }

    private void Follow(RegionPage page)
    {
        if (page.Incarnation == _incarnation)
        {
            return;
        }

        if (_ended.Contains(page.Incarnation))
        {
            throw new RegionException(
                $"The region '{page.Region}' has begun anew since this was sent. If that happens again, two nodes go by that name; give each one of its own.");
        }

        // A new run has its own versions. Its counts have ids, so permits of the old run are not counted twice.
        _ended.Enqueue(_incarnation);
        if (_ended.Count > RegionLimits.MaxEnded)
        {
            _ended.Dequeue();
        }

        (_incarnation, Through, _isNewcomer) = (page.Incarnation, 0, false);
    }
}
