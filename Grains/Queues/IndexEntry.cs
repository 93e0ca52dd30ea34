using Throttle.Core.Time;

namespace Throttle.Grains.Queues;

/// <summary>The entry of one queue in an index, as far as its activation knows. Use it only on the grain's scheduler.</summary>
/// <param name="silo">The silo.</param>
/// <param name="part">The key of the index's partition.</param>
/// <param name="queue">The queue's grain key.</param>
internal sealed class IndexEntry(SiloContext silo, string part, string queue)
{
    private static readonly TimeSpan Patience = Timeouts.OfStep(TimeSpan.FromSeconds(5));

    private Listing _listing;

    private enum Listing
    {
        Absent,
        Possible,
        Certain,
    }

    public bool IsCertain => _listing == Listing.Certain;

    private IWorkIndexGrain Index => silo.Grains.GetGrain<IWorkIndexGrain>(part);

    /// <summary>Notes what a record says about the entry.</summary>
    public void Learn(bool isCertain) => _listing = isCertain ? Listing.Certain : Listing.Possible;

    /// <summary>Notes that the entry may exist, unless more is known.</summary>
    public void Suspect() => Learn(IsCertain);

    public async Task AddAsync()
    {
        Suspect();
        await Index.AddAsync(queue).WaitAsync(Patience, silo.RealTime, CancellationToken.None);
        _listing = Listing.Certain;
    }

    /// <summary>Removes the entry, if it may exist.</summary>
    public async Task RemoveAsync()
    {
        if (_listing != Listing.Absent)
        {
            _listing = Listing.Possible;
            await Index.RemoveAsync(queue).WaitAsync(Patience, silo.RealTime, CancellationToken.None);
        }
    }
}
