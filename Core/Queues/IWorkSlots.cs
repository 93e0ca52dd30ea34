using System.ComponentModel;
using Throttle.Core.Limiters;

namespace Throttle.Core.Queues;

/// <summary>
/// Provides the delivery slots of a work queue. They come from the rule's bucket, which waiting callers and reservations use, too.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IWorkSlots
{
    /// <summary>Takes the next slot, however long the wait.</summary>
    LimiterDecision Take(long now);

    /// <summary>Returns the answer that <see cref="Take"/> would give, without taking a slot.</summary>
    LimiterDecision Peek(long now);

    /// <summary>Returns an unused slot. It may be lost if its instant has come, or if later slots were granted after it.</summary>
    void GiveBack(in Grant slot, long now);

    /// <summary>Returns unused slots that were granted under another drain.</summary>
    internal void Release(IReadOnlyCollection<long> slots, long now)
    {
        foreach (var slot in slots.Reverse())
        {
            GiveBack(new(1, slot), now);
        }
    }
}
