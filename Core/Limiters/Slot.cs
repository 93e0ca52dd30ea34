using System.ComponentModel;

namespace Throttle.Core.Limiters;

/// <summary>The time slot of one call in a spaced sequence.</summary>
/// <param name="WaitTicks">The ticks to wait before the call; 0 when it may run at once.</param>
/// <param name="ValidAt">The instant of the call, in ticks.</param>
/// <param name="ExpiresAt">
/// The last instant at which the call may be made, in ticks; <see cref="Time.Ticks.Never"/> for a slot without a wait.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Slot(long WaitTicks, long ValidAt, long ExpiresAt)
{
    /// <summary>Whether it is too late for the call. At exactly <see cref="ExpiresAt"/> it is not.</summary>
    public bool IsExpired(long now) => now > ExpiresAt;
}
