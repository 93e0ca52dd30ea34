using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of a <see cref="SettleOp"/>.</summary>
/// <param name="Settlement">
/// The real cost of the request. A request that was settled before keeps its first cost. Null if the bucket does not know the request, or has
/// forgotten it.
/// </param>
/// <param name="Returned">The permits that came back now; negative if more were taken.</param>
/// <param name="Present">The bucket's state afterwards, as the answer to a request for 0 permits.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SettleAnswer(Settlement? Settlement, long Returned, LimiterDecision Present)
{
    /// <summary>Whether the request was settled before.</summary>
    internal bool IsRepeated { get; init; }

    /// <summary>Whether nothing was settled, because the real cost is not given in the terms of the estimate.</summary>
    internal bool IsInWrongTerms { get; init; }
}
