using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>Divides time into windows that do not overlap. They are adjacent, unless they start when they are first used.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class WindowGrid
{
    private protected WindowGrid()
    {
    }

    /// <summary>Returns the window that contains an instant.</summary>
    /// <param name="instant">The instant in ticks, 0 to <see cref="Time.Ticks.MaxInstant"/>.</param>
    /// <returns>The start of the window, and the start of the next one, which is at most <see cref="Time.Ticks.Never"/>.</returns>
    public abstract (long Start, long End) At(long instant);

    /// <summary>Whether windows start when they are first used, so that an unused window has no start.</summary>
    public virtual bool IsFromFirstUse => false;

    /// <summary>The same as <see cref="At(long)"/>, for grids that need to know one window to find the others.</summary>
    /// <param name="instant">The instant in ticks, 0 to <see cref="Time.Ticks.MaxInstant"/>.</param>
    /// <param name="known">The start of a known window.</param>
    public virtual (long Start, long End) At(long instant, long known) => At(instant);
}
