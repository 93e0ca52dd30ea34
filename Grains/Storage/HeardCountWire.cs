using System.ComponentModel;

namespace Throttle.Grains.Storage;

/// <summary>The part of another region's count that a bucket has been charged for.</summary>
/// <param name="Region">The region that counts.</param>
/// <param name="Count">The number of the count.</param>
/// <param name="Consumed">Permits granted since the count began.</param>
/// <param name="Returned">Permits given back since the count began.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.HeardCountWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HeardCountWire(
    [property: Id(0)] string Region,
    [property: Id(1)] long Count,
    [property: Id(2)] long Consumed,
    [property: Id(3)] long Returned);
