using System.ComponentModel;
using Throttle.Core.Fields;

namespace Throttle.Core.Limiters;

/// <summary>
/// <c>sliding-window</c>: counts the permits of this window, plus those of the previous one, weighted by the part that is still in view.
/// </summary>
/// <param name="Limit">The permits in a window, 1 to <see cref="Limits.MaxPermits"/>.</param>
/// <param name="WindowTicks">The length of the window in ticks, 1 µs to 400 days.</param>
public sealed record SlidingWindowSpec(long Limit, long WindowTicks) : LimiterSpec
{
    /// <summary>The algorithm.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Algorithm<SlidingWindowSpec> Definition { get; } = new(
        "sliding-window",
        "This window's count, plus the previous one's weighted by how much of it is still in view.",
        [SlidingWindow.StateKind, KeyLockout.StateKind],
        new(
            new(1, TimeSpan.TicksPerSecond),
            new Field<SlidingWindowSpec, long>("limit", Kinds.Permits, s => s.Limit, (s, v) => s with { Limit = v }, "Permits a window.") { IsRequired = true },
            new Field<SlidingWindowSpec, long>("window", Kinds.Period, s => s.WindowTicks, (s, v) => s with { WindowTicks = v }, "The length of a window.") { IsRequired = true },
            KeyLockout.FieldOf<SlidingWindowSpec>()));

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override Algorithm Kind => Definition;

    /// <inheritdoc/>
    public override bool CanPrefetch => !HasLockout && IsSlowEnough(RefillTicks);

    /// <inheritdoc/>
    public override long RefillTicks => AtLeastLockout(Math.Max(0, WindowTicks));

    /// <inheritdoc/>
    public override Quota Quota => new(Limit, WindowTicks);

    internal override long LongestUseTicks => AtLeastLockout(2 * WindowTicks);

    /// <inheritdoc/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public override TResult Accept<TResult>(ILimiterVisitor<TResult> visitor, Func<Guid>? newLeaseId = null) =>
        VisitWithLockout(visitor, new SlidingWindow(Limit, WindowTicks));
}
