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

    /// <inheritdoc cref="RequestEntry.IsPassedOn"/>
    internal bool IsPassedOn { get; init; }

    /// <summary>The <see cref="RequestNote.Id"/>, if a part of the cost is uncharged. The text of a hold does not tell it.</summary>
    internal Guid Request { get; init; }

    /// <summary>With <see cref="Request"/>: the instant until which the settlement can be repeated, in ticks.</summary>
    internal long KnownUntil { get; init; }
}
