using System.ComponentModel;

namespace Throttle.Core.Regions;

/// <summary>Confirms that a page was received.</summary>
/// <param name="Through">The version up to which all pages of the sender were received.</param>
/// <param name="New">The number of new entries.</param>
/// <param name="Unused">
/// The number of new entries for which there is no such rule with <c>across-regions</c>, or no room for a bucket.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RegionReceipt(long Through, int New, int Unused);
