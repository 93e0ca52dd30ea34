using Throttle.Core;

namespace Throttle.Server.Replay;

/// <summary>One recorded request.</summary>
/// <param name="At">Its instant, in ticks.</param>
/// <param name="Op">What it did.</param>
/// <param name="Request">Its attributes, its cost and how long it could wait.</param>
public readonly record struct ReplayEntry(long At, ReplayOp Op, ThrottleRequest Request)
{
    /// <summary>Whether the line ends early, in a part that the request does not need.</summary>
    public bool IsCutOff { get; init; }

    /// <summary>Why the path has no normal form, so that the request counts under each of its readings; null where it has one.</summary>
    public string? PathFault { get; init; }

    /// <summary>The signs that the line was misread; null for none.</summary>
    internal IReadOnlyList<Doubt>? Doubts { get; init; }
}
