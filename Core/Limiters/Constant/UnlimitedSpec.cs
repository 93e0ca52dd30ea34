using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary><c>unlimited</c>: allows every call, and counts it.</summary>
public sealed record UnlimitedSpec : LimiterSpec
{
    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<UnlimitedSpec> Definition { get; } = new(
        "unlimited", "Allows every call, and counts it in usage.", [ConstantLimiter.StateKind], new FieldTable<UnlimitedSpec>(new()));

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override bool HasBuckets => false;

    /// <inheritdoc/>
    public override long RefillTicks => 0;

    /// <inheritdoc/>
    public override Quota Quota => new(Limits.MaxPermits, 0);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) => visitor.Visit(new ConstantLimiter(isAllowed: true));
}
