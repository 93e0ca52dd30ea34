using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Limiters;

/// <summary>Adjacent windows of a fixed length. One of them starts at the Unix epoch.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FixedGrid : WindowGrid
{
    // The start of a window at or before tick 0. Counting from there keeps remainders from being negative.
    private readonly long _phase;

    /// <summary>Creates windows of <paramref name="windowTicks"/>, 1 µs to 400 days.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The length is out of range.</exception>
    public FixedGrid(long windowTicks)
    {
        WindowTicks = Limits.CheckPeriod(windowTicks, nameof(windowTicks));
        _phase = (windowTicks - (Ticks.UnixEpoch % windowTicks)) % windowTicks;
    }

    /// <summary>The length of a window in ticks.</summary>
    public long WindowTicks { get; }

    /// <inheritdoc/>
    /// <remarks>The first window starts before tick 0, and is returned as starting at 0.</remarks>
    public override (long Start, long End) At(long instant)
    {
        var start = instant - ((instant + _phase) % WindowTicks);
        return (Math.Max(0, start), Ticks.Add(Math.Max(0, start), start < 0 ? WindowTicks + start : WindowTicks));
    }
}
