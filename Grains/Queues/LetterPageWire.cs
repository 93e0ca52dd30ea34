using System.ComponentModel;

namespace Throttle.Grains.Queues;

/// <summary>Names a page of dead letters in the record of its queue. The numbers concern the letters that were not removed.</summary>
/// <param name="Number">The number of the page. The page with the next number holds the hashes of its ids.</param>
/// <param name="Count">The number of letters.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="OldestAt">The instant at which the first one has failed, in ticks.</param>
/// <param name="NewestAt">The same for the last one.</param>
/// <param name="Removed">One bit for each letter of the page, which is set if it was removed; null if none was.</param>
[GenerateSerializer]
[Immutable]
[Alias("throttle.LetterPageWire")]
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LetterPageWire(
    [property: Id(0)] long Number,
    [property: Id(1)] int Count,
    [property: Id(2)] int Bytes,
    [property: Id(3)] long OldestAt,
    [property: Id(4)] long NewestAt,
    [property: Id(5)] byte[]? Removed);
