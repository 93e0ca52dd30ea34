namespace Throttle.Core.Usage;

/// <summary>The last decisions, up to a fixed number. Not safe for concurrent use.</summary>
/// <param name="size">The number of decisions, 1 or more.</param>
internal sealed class DecisionRing(int size)
{
    private readonly List<SeenDecision> _decisions = [];
    private int _oldest;

    /// <summary>Adds a decision, which replaces the oldest one if there is no room.</summary>
    public void Add(in SeenDecision decision)
    {
        if (_decisions.Count < size)
        {
            _decisions.Add(decision);
            return;
        }

        _decisions[_oldest] = decision;
        _oldest = (_oldest + 1) % size;
    }

    /// <summary>Returns the decisions, the oldest first.</summary>
    public IEnumerable<SeenDecision> Read() => _decisions.Skip(_oldest).Concat(_decisions.Take(_oldest));

    /// <summary>Removes decisions. The others keep their order.</summary>
    public void Remove(Func<SeenDecision, bool> isRemoved)
    {
        var kept = Read().Where(decision => !isRemoved(decision)).ToArray();
        _decisions.Clear();
        _decisions.AddRange(kept);
        _oldest = 0;
    }
}
