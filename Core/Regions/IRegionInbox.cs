using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>Receives the pages that other regions send. Safe from any thread.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IRegionInbox
{
    /// <summary>The name of this region.</summary>
    string Region { get; }

    /// <summary>Receives a page of another region.</summary>
    /// <returns>The version up to which all pages of that region were received. The sender continues from there.</returns>
    /// <exception cref="RegionException">The page cannot be accepted; nothing has changed.</exception>
    ValueTask<RegionReceipt> ReceiveAsync(RegionPage page, CancellationToken cancellationToken);
}
