namespace Throttle.AspNetCore.Regions;

/// <summary>A peer's answer to a page, which tells the sender where to continue.</summary>
/// <param name="Region">The region that answers.</param>
/// <param name="Through">The sender's version up to which the region knows all changes. If it is less than the page's <c>through</c>,
/// continue from here.</param>
internal sealed record RegionAnswer(string Region, long Through);
