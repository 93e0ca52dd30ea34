namespace Throttle.Grains.Queues;

/// <summary>A queue in the <see cref="QueueMemory"/> of its silo. The lock of that object guards the properties.</summary>
/// <param name="name">The rule under which the queue keeps its state, and its key.</param>
/// <param name="giveWay">Asks the queue to leave memory, if it is still in this state. Any thread may call it.</param>
internal sealed class ResidentQueue((string Rule, string Key) name, Action<QueueState> giveWay)
{
    public string Rule => name.Rule;

    public string Key => name.Key;

    public QueueState State { get; set; }

    public long Bytes { get; set; }

    public bool HasDeadLetters { get; set; }

    /// <summary>The timestamp at which the queue entered its state, or was last asked to leave.</summary>
    public long Since { get; set; }

    /// <summary>The place among the queues of the same state.</summary>
    public LinkedListNode<ResidentQueue>? Node { get; set; }

    public void GiveWay(QueueState state) => giveWay(state);
}
