using System.ComponentModel;


namespace Throttle.Core.Regions;

/// <summary>
/// Shares the buckets of rules with <c>across-regions</c> between nodes that cannot have a common owner for each bucket, such as distant
/// regions. Each node admits requests on its own, and is charged for the permits that the others have granted. This class sends nothing
/// itself: the host reads its pages, and passes received pages to it.
/// </summary>
/// <remarks>
/// <para><b>Guarantee.</b> Let N nodes exchange everything they know at least every D. In any interval of length T they grant at most
/// capacity + rate × T, plus (N − 1) × (capacity + rate × D); at one instant, at most (N − 1) × capacity more. The excess is repaid, so the
/// long-term average is the rate. While P groups of nodes are separated for a time t, they grant at most P × (capacity + rate × t)
/// together, and repay the excess afterwards.</para>
/// <para>Pass it to a <see cref="Local.LocalThrottle"/> as <see cref="Local.LocalThrottleOptions.RegionCounts"/>. Each throttle needs its
/// own. Safe from any thread; decisions never wait for it.</para>
/// <para>Each node tells every other node only about its own grants. Counts are cumulative and pages have an order. So a page that is lost,
/// repeated or late does no harm: the answer tells the sender where to continue. Buckets that are fresh again are forgotten, so the memory
/// is bounded by the debts.</para>
/// <para>A new node does not know what was granted before it started. It takes over at most the permits that the buckets of the others are
/// missing.</para>
/// </remarks>
public class RegionCounts : IRegionLog, IRegionInbox
{
    private readonly OwnCounts _own = new();
    private readonly Dictionary<string, PeerCounts> _peers = new(StringComparer.Ordinal);
    private readonly Lock _receiving = new();
    private readonly EarlySweep _early;
    private ISharedBuckets? _buckets;

    /// <summary>Creates one node's part in the exchange.</summary>
    /// <param name="region">The unique name of the node: 1 to 100 of the characters <c>[a-z0-9-]</c>.</param>
    /// <param name="incarnation">Identifies this run of the node: an instant or a random number, 1 or more.</param>
    /// <exception cref="ArgumentException">The name or the number is out of range.</exception>
    public RegionCounts(string region, long incarnation)
    {
        if (RegionLimits.RegionFault(region) is { } fault)
        {
            throw new ArgumentException($"{char.ToUpperInvariant(fault[0])}{fault[1..]}.", nameof(region));
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(incarnation, 1);
        (Region, Incarnation) = (region, incarnation);
        _early = new(() => OwnCount + PeerCount, Sweep);
    }

    /// <summary>The name of this node.</summary>
    public string Region { get; }

    /// <summary>Identifies this run of the node.</summary>
    public long Incarnation { get; }

    /// <summary>The number of buckets for which this node has a count.</summary>
    public int OwnCount => _own.Count;

    /// <summary>The number of counts of other nodes in memory.</summary>
    public int PeerCount
    {
        get
        {
            lock (_receiving)
            {
                return _peers.Values.Sum(peer => peer.Count);
            }
        }
    }

    /// <summary>The version of the latest change. Peers with an older version need more pages.</summary>
    public long Version => _own.Version;

    /// <summary>
    /// Called after a change, on the thread that decides, so it must not block. It is called at most once for each bucket until a page is
    /// read.
    /// </summary>
    public Action? Changed
    {
        get => _own.Changed;
        set => _own.Changed = value;
    }

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public RegionPage ReadPage(long after, int maxEntries = RegionLimits.MaxEntries, int maxKeyLength = int.MaxValue) =>
        RegionPages.Read(
            _own, (Region, Incarnation), after, (maxEntries, maxKeyLength), entry => _buckets?.MissingOf(entry.Rule, entry.Key) ?? 0);

    /// <summary>Receives a page of another node.</summary>
    /// <returns>
    /// The version up to which all pages of that node were received. The sender continues from there. It is less than the version of this
    /// page when there is a gap before it; then the page was ignored.
    /// </returns>
    /// <exception cref="RegionException">
    /// The nodes are not configured for each other, or the page is from an earlier run; nothing has changed.
    /// </exception>
    /// <exception cref="InvalidOperationException">This object does not belong to a throttle yet.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public RegionReceipt Receive(RegionPage page)
    {
        ArgumentNullException.ThrowIfNull(page);
        var buckets = _buckets ?? throw new InvalidOperationException("The regionCounts belongs to no throttle yet.");
        _early.OnChange(page.Entries.Count);
        lock (_receiving)
        {
            var peer = PeerOf(page);
            var (news, unused) = peer.Take(page, buckets);
            return new(peer.Through, news, unused);
        }
    }

    ValueTask<RegionReceipt> IRegionInbox.ReceiveAsync(RegionPage page, CancellationToken cancellationToken) => new(Receive(page));

    /// <summary>Forgets the counts of buckets that are fresh again. Call it regularly, for example once a minute.</summary>
    public void Sweep()
    {
        _own.Sweep(count => IsFresh(count.Rule, count.Key));
        lock (_receiving)
        {
            foreach (var peer in _peers.Values)
            {
                peer.Sweep(IsFresh);
            }
        }
    }

    internal bool IsAttached => _buckets is not null;

    internal void Attach(ISharedBuckets buckets)
    {
        if (Interlocked.CompareExchange(ref _buckets, buckets, null) is not null)
        {
            throw new InvalidOperationException("The regionCounts belongs to another throttle; make one for each.");
        }
    }

    /// <inheritdoc cref="OwnCounts.Erase"/>
    internal void Erase(Func<string, string, bool> isErased)
    {
        _own.Erase(isErased);
        Sweep();
    }

    internal void Count(string rule, string key, long consumed, long returned)
    {
        _own.Add(rule, key, consumed, returned);
        _early.OnChange();
    }

    private bool IsFresh(string rule, string key) => (_buckets?.MissingOf(rule, key) ?? 0) == 0;

    private PeerCounts PeerOf(RegionPage page)
    {
        if (string.Equals(page.Region, Region, StringComparison.Ordinal))
        {
            throw RegionException.OwnRegion(Region);
        }

        if (_peers.TryGetValue(page.Region, out var peer))
        {
            return peer;
        }

        if (_peers.Count >= RegionLimits.MaxRegions)
        {
            throw RegionException.OneTooMany(page.Region);
        }

        return _peers[page.Region] = new(page.Incarnation);
    }
}
