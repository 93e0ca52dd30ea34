using Throttle.Core.Buckets.Ops;
using Throttle.Core.Limiters;
using Throttle.Core.Queues;

namespace Throttle.Core.Local;

/// <summary>The queued work of one key in this process. Hold its <see cref="Lock"/> while using it.</summary>
internal sealed class LocalQueue(QueueName name, QueueSpec spec, LocalWorkSlots slots) : IWorkSlots
{
    public Lock Lock { get; } = new();

    public QueueName Name { get; } = name;

    public WorkQueue Work { get; } = new(spec);

    /// <summary>The timer for the next delivery; null while the queue is empty.</summary>
    public ITimer? Timer { get; set; }

    /// <summary>Cancels the start that is being prepared; null if there is none.</summary>
    public CancellationTokenSource? Preparing { get; set; }

    /// <summary>Whether the queue was removed. Another one may have taken its place.</summary>
    public bool IsGone { get; set; }

    /// <summary>The bytes of this queue that are included in the total.</summary>
    public long CountedBytes { get; set; }

    /// <summary>The memory of this queue that is included in the budget.</summary>
    public long CountedMemory { get; set; }

    /// <summary>Returns the dead letters. It takes the lock itself.</summary>
    public IReadOnlyList<WorkItem> ListFailed()
    {
        lock (Lock)
        {
            return IsGone ? [] : Work.ListFailed();
        }
    }

    /// <summary>Stops the timer, and the start that is being prepared.</summary>
    public void Stop()
    {
        Timer?.Dispose();
        Timer = null;
        _ = Preparing?.CancelAsync();
    }

    public LimiterDecision Take(long now) => slots.Take(Name);

    public LimiterDecision Peek(long now) => slots.Peek(Name);

    public void GiveBack(in Grant slot, long now) => slots.Run(Name, new ReturnOp(slot));

    void IWorkSlots.Release(IReadOnlyCollection<long> released, long now) => slots.Run(Name, new ReleaseSlotsOp(released));
}
