using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Queues;

/// <summary>
/// The unused delivery slots of a queue, in order. Slots that follow one another at the drain's interval form one run, so a long queue costs no
/// more than a short one.
/// </summary>
/// <param name="intervalTicks">The interval of the drain under which the slots are granted.</param>
internal sealed class SlotLine(long intervalTicks)
{
    private Ring<SlotRun> _runs;

    public long IntervalTicks => intervalTicks;

    public int Count { get; private set; }

    /// <summary>The earliest slot. There must be one.</summary>
    public long First => _runs[0].First;

    /// <summary>The latest slot. There must be one.</summary>
    public long Last => LastOf(_runs[_runs.Count - 1]);

    public IEnumerable<SlotRun> Runs => Enumerable.Range(0, _runs.Count).Select(place => _runs[place]);

    public IEnumerable<long> All => Runs.SelectMany(run => run.Expand(intervalTicks));

    public void Add(long slot)
    {
        // A slot that somebody returned can be earlier than slots that were granted before.
        var place = _runs.Count;
        while (place > 0 && _runs[place - 1].First > slot)
        {
            place--;
        }

        Count++;
        if (place > 0 && Ticks.Add(LastOf(_runs[place - 1]), intervalTicks) == slot)
        {
            _runs[place - 1].Count++;
            return;
        }

        if (place > 0 && LastOf(_runs[place - 1]) > slot)
        {
            var run = _runs[place - 1];
            var before = _runs[place - 1].Count = CountBefore(run, slot + 1);
            _runs.Insert(place, new(run.First + (before * intervalTicks), run.Count - before));
        }

        _runs.Insert(place, new(slot, 1));
    }

    public void RemoveFirst()
    {
        Count--;
        if (_runs[0].Count == 1)
        {
            _runs.RemoveFirst();
        }
        else
        {
            _runs[0] = new(_runs[0].First + intervalTicks, _runs[0].Count - 1);
        }
    }

    public void RemoveLast()
    {
        Count--;
        if (--_runs[_runs.Count - 1].Count == 0)
        {
            _runs.RemoveAt(_runs.Count - 1);
        }
    }

    /// <summary>Returns the number of slots before an instant.</summary>
    public int CountBefore(long instant)
    {
        var count = 0;
        for (var place = 0; place < _runs.Count && _runs[place].First < instant; place++)
        {
            count += CountBefore(_runs[place], instant);
        }

        return count;
    }

    private int CountBefore(SlotRun run, long instant) => (int)Math.Min(run.Count, ((instant - run.First - 1) / intervalTicks) + 1);

    private long LastOf(SlotRun run) => run.First + ((run.Count - 1) * intervalTicks);
}
