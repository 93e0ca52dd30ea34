using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary><c>block</c>: refuses every call.</summary>
/// <param name="Reason">The text that the caller gets, 1 to <see cref="MaxReasonLength"/> characters; null for a general text.</param>
/// <param name="IsForbidden">Whether HTTP callers get the status 403 (Forbidden) instead of 429 (Too Many Requests).</param>
public sealed record BlockSpec(string? Reason = null, bool IsForbidden = false) : LimiterSpec
{
    /// <summary>The longest <see cref="Reason"/>, in characters.</summary>
    public const int MaxReasonLength = 500;

    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<BlockSpec> Definition { get; } = new(
        "block",
        "Refuses every call.",
        [ConstantLimiter.StateKind],
        new(
            new(),
            new Field<BlockSpec, string?>("reason", new TextKind("text", "\"This account is suspended.\"", ReasonFault), s => s.Reason, (s, v) => s with { Reason = v }, "What the caller is told."),
            new Field<BlockSpec, bool>("forbidden", Kinds.Flag, s => s.IsForbidden, (s, v) => s with { IsForbidden = v }, "Whether the HTTP status is 403 instead of 429.")));

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override bool HasBuckets => false;

    /// <inheritdoc/>
    public override long RefillTicks => 0;

    /// <inheritdoc/>
    public override Quota Quota => new(0, 0);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) => visitor.Visit(new ConstantLimiter(isAllowed: false));

    private static string? ReasonFault(string reason) =>
        reason.Length is 0 or > MaxReasonLength ? $"has {reason.Length} characters; use 1 to {MaxReasonLength}"
        : reason.Any(char.IsControl) ? "has control characters or line breaks; write it as one line"
        : null;
}
