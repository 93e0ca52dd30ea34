using System.Diagnostics;
using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>Knows the state and the first receipt of each id of one key.</summary>
internal sealed class WorkLedger
{
    private readonly Dictionary<string, (WorkState State, WorkReceipt Receipt)> _known = new(StringComparer.Ordinal);
    private readonly int[] _counts = new int[(int)WorkState.DeadLetter + 1];
    private Ring<(WorkReceipt Receipt, long EndedAt)> _delivered;

    public int CountOf(WorkState state) => _counts[(int)state];

    public WorkState StateOf(string id) => _known.GetValueOrDefault(id).State;

    public WorkReceipt ReceiptOf(string id) => _known[id].Receipt;

    public (WorkReceipt Receipt, long EndedAt)[] ListDelivered() => _delivered.ToArray();

    public void Move(WorkItem item, WorkState state) => Move(item.Receipt, state);

    /// <summary>Adds an item of an earlier queue, unless its id is known.</summary>
    public bool TryAdopt(WorkReceipt receipt, WorkState state)
    {
        var isNew = !_known.ContainsKey(receipt.Id);
        if (isNew)
        {
            Move(receipt, state);
        }

        return isNew;
    }

    public void AdoptDelivered(IEnumerable<(WorkReceipt Receipt, long EndedAt)> earlier) =>
        _delivered.Prepend(earlier.Where(end => TryAdopt(end.Receipt, WorkState.Delivered)));

    public void Deliver(WorkItem item, long now)
    {
        Move(item, WorkState.Delivered);
        _delivered.Add((ReceiptOf(item.Id), now));
        ForgetDelivered(now);
    }

    /// <summary>Forgets the delivered ids that are too old or too many.</summary>
    public void ForgetDelivered(long now)
    {
        while (_delivered.Count > 0)
        {
            var (receipt, endedAt) = _delivered[0];
            if (_delivered.Count <= WorkLimits.MaxRemembered && Ticks.Add(endedAt, WorkLimits.RememberedTicks) > now)
            {
                return;
            }

            Move(receipt, WorkState.Absent);
            _delivered.RemoveFirst();
        }
    }

    private static bool MayMove(WorkState from, WorkState to) => from switch
    {
        WorkState.Absent => to is not (WorkState.Absent or WorkState.Delivering),
        WorkState.Waiting => to is WorkState.Delivering or WorkState.DeadLetter or WorkState.Absent,
        WorkState.Returned => to is WorkState.Delivering or WorkState.Absent,
        WorkState.Delivering => to is WorkState.Delivered or WorkState.Waiting or WorkState.DeadLetter,
        WorkState.DeadLetter => to is WorkState.Waiting or WorkState.Returned or WorkState.Absent,
        _ => to is WorkState.Absent,
    };

    private void Move(WorkReceipt receipt, WorkState state)
    {
        var isKnown = _known.TryGetValue(receipt.Id, out var known);
        Debug.Assert(MayMove(known.State, state), $"An item cannot go from {known.State} to {state}.");
        _counts[(int)known.State]--;
        _counts[(int)state]++;
        if (state == WorkState.Absent)
        {
            _known.Remove(receipt.Id);
        }
        else
        {
            _known[receipt.Id] = (state, isKnown ? known.Receipt : receipt);
        }
    }
}
