using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>
/// Windows of a fixed length that start when they are first used. A window that is reserved ahead follows the previous one directly.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FirstUseGrid : WindowGrid
{
    /// <summary>Creates windows of <paramref name="windowTicks"/>, 1 µs to 400 days.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The length is out of range.</exception>
    public FirstUseGrid(long windowTicks) => WindowTicks = Limits.CheckPeriod(windowTicks, nameof(windowTicks));

    /// <summary>The length of a window in ticks.</summary>
    public long WindowTicks { get; }

    /// <inheritdoc/>
    public override bool IsFromFirstUse => true;

    /// <inheritdoc/>
    /// <remarks>Returns the window that starts at the instant.</remarks>
    public override (long Start, long End) At(long instant) => (instant, Ticks.Add(instant, WindowTicks));

    /// <inheritdoc/>
    /// <remarks>The windows before and after the known one are adjacent to it.</remarks>
    public override (long Start, long End) At(long instant, long known)
    {
        var since = (instant - known) % WindowTicks;
        var start = instant - (since < 0 ? since + WindowTicks : since);
        return (Math.Max(0, start), Ticks.Add(Math.Max(0, start), start < 0 ? WindowTicks + start : WindowTicks));
    }
}
