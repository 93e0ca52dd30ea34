using Throttle.Core.Limiters;
using Throttle.Core.Time;

namespace Throttle.Core.Rules;

/// <summary>An override with the time in which it was set.</summary>
/// <param name="Value">The override.</param>
/// <param name="SetAt">The instant from a <see cref="ChangeClock"/>, or <see cref="ChangeClock.Unknown"/>.</param>
/// <param name="RemovedAt">The instant at which it was removed or replaced.</param>
internal readonly record struct DatedOverride(KeyOverride Value, long SetAt, long RemovedAt = Ticks.Never)
{
    public long EndsAt => Math.Min(RemovedAt, Value.Until?.UtcTicks ?? Ticks.Never);

    /// <summary>Whether the history needs it. A block neither changes a bucket nor grants permits.</summary>
    public bool LeavesTrace => Value.Limit is not BlockSpec;

    /// <summary>Returns the layers that the history keeps when the override is removed or replaced, the top one first.</summary>
    public IEnumerable<DatedOverride> TracesAfter(long removedAt)
    {
        var setAt = SetAt;
        return Value.Layers().Select(layer => new DatedOverride(layer, setAt, removedAt)).Where(layer => layer.LeavesTrace);
    }

    public bool Covers(long instant) => SetAt <= instant && instant < EndsAt;

    /// <summary>Returns its end if it is over, or else its start. Another machine may have dated either ahead of this clock.</summary>
    public long LastChange(long now) => RemovedAt != Ticks.Never || EndsAt <= now ? Math.Max(SetAt, EndsAt) : SetAt;
}
