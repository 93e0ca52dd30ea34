using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary><c>sliding-log</c>: limits the permits in any window exactly, by remembering each instant.</summary>
/// <param name="Limit">The permits in any window, 1 to <see cref="Limits.MaxSlidingLogLimit"/>. Each instant needs 16 bytes.</param>
/// <param name="WindowTicks">The length of the window in ticks, 1 µs to 400 days.</param>
public sealed record SlidingLogSpec(long Limit, long WindowTicks) : LimiterSpec
{
    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<SlidingLogSpec> Definition { get; } = new(
        "sliding-log",
        "So many permits in any window, exactly, at the price of remembering each instant.",
        [SlidingLog.StateKind, KeyLockout.StateKind],
        new(
            new(1, TimeSpan.TicksPerSecond),
            new Field<SlidingLogSpec, long>("limit", new NumberKind(1, Limits.MaxSlidingLogLimit, isPermits: true), s => s.Limit, (s, v) => s with { Limit = v }, "Permits in any window.") { IsRequired = true },
            new Field<SlidingLogSpec, long>("window", Kinds.Period, s => s.WindowTicks, (s, v) => s with { WindowTicks = v }, "The length of the window.") { IsRequired = true },
            KeyLockout.FieldOf<SlidingLogSpec>()));

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override long RefillTicks => AtLeastLockout(Math.Max(0, WindowTicks));

    /// <inheritdoc/>
    public override Quota Quota => new(Limit, WindowTicks);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) => VisitWithLockout(visitor, new SlidingLog(Limit, WindowTicks));
}
