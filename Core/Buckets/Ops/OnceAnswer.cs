using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Buckets.Ops;

/// <summary>The result of an <see cref="AcquireOnceOp"/>.</summary>
/// <param name="Outcome">Whether the bucket knew the request.</param>
/// <param name="Decision">The answer. For a known request it has the first permits and the bucket's present state.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OnceAnswer(OnceOutcome Outcome, LimiterDecision Decision)
{
    /// <summary>The <see cref="RequestNote.Secret"/> of the call that was granted the request.</summary>
    internal Guid Secret { get; init; }

    /// <summary>Whether the caller sent its message more than once, so that another copy may still arrive. It does not travel.</summary>
    internal bool WasResent { get; init; }

    /// <inheritdoc cref="RequestEntry.IsPassedOn"/>
    internal bool IsPassedOn { get; init; }
}
