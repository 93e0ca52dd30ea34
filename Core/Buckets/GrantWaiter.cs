using System.ComponentModel;
using Throttle.Core.Time;

namespace Throttle.Core.Buckets;

/// <summary>
/// A caller that waits for the instant it was granted. The wait ends exactly once: when the instant comes, by the bucket, or when the
/// caller leaves.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class GrantWaiter
{
    private int _state;

    private protected GrantWaiter()
    {
    }


    /// <summary>
    /// The granted instant, in ticks. It may become earlier while the caller waits. <see cref="Ticks.Never"/> when none was granted.
    /// </summary>
    public long DueAt { get; private set; } = Ticks.Never;

    /// <summary>Sets the granted instant, or an earlier one.</summary>
    internal virtual void MoveUp(long dueAt) => DueAt = dueAt;

    /// <summary>Completes the wait with an instant that has already come.</summary>
    internal void CompleteAt(long dueAt)
    {
        // Does not call MoveUp. That may set a timer, which some time providers fire at once on this thread, while the bucket is still
        // serving other callers.
        DueAt = dueAt;
        TryComplete();
    }

    /// <returns>Whether this call completed the wait.</returns>
    internal bool TryComplete()
    {
        if (!TryEnd(1))
        {
            return false;
        }

        OnServed();
        return true;
    }

    /// <summary>
    /// Ends the wait of a cancelled caller. A caller whose instant has already come is served anyway: permits may have been granted on top
    /// of its reservation, and returning it would let one call too many pass.
    /// </summary>
    /// <returns>Whether the caller leaves, so that its grant must be returned.</returns>
    internal bool TryLeave(long now)
    {
        if (now < DueAt)
        {
            return TryEnd(2);
        }

        TryComplete();
        return false;
    }

    /// <summary>Tells the caller that it may proceed.</summary>
    private protected abstract void OnServed();

    private bool TryEnd(int state) => Interlocked.CompareExchange(ref _state, state, 0) == 0;
}
