namespace Throttle.Core.Buckets;

/// <summary>The real cost of a request with an id, in one bucket.</summary>
/// <param name="Charged">The permits that stay taken.</param>
/// <param name="Uncharged">
/// The permits that the request also used, but that could not be taken: the bucket did not have them and may not owe them.
/// </param>
/// <param name="IsLate">
/// Whether the time of the hold, or the window in which its permits counted, was over. No permits come back then, but missing ones are taken.
/// </param>
public readonly record struct Settlement(long Charged, long Uncharged, bool IsLate)
{
    /// <summary>Whether all permits of the request came back.</summary>
    internal bool IsReturned => !IsLate && Charged == 0;
}
