using System.Globalization;

namespace Throttle.Core.Queues;

/// <summary>
/// Bounds the memory of all queued work of a process. A rule with little work may go half as far again, so that the backlog of one rule does
/// not stop the others. Safe for concurrent use.
/// </summary>
/// <param name="maxBytes">The bound, in the bytes of <see cref="WorkQueue.MemoryBytes"/>.</param>
internal sealed class WorkBudget(long maxBytes)
{
    /// <summary>The way out of a refusal that draining does not end.</summary>
    public const string Remedy = "Dead letters without a store count, too; retry or remove them.";

    private const int SmallShare = 32;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _rules = new(StringComparer.Ordinal);
    private long _bytes;

    public long MaxBytes => maxBytes;

    /// <summary>Whether even the room for rules with little work is taken.</summary>
    public bool IsExhausted => Volatile.Read(ref _bytes) > maxBytes + (maxBytes / 2);

    /// <summary>The reason for a refusal.</summary>
    public string FullReason =>
        string.Create(CultureInfo.InvariantCulture, $"Queued work has used up its share of the memory, {maxBytes} bytes. {Remedy}");

    /// <summary>Counts more or fewer bytes for a rule.</summary>
    public void Add(string rule, long bytes)
    {
        lock (_lock)
        {
            _bytes += bytes;
            if ((_rules[rule] = _rules.GetValueOrDefault(rule) + bytes) == 0)
            {
                _rules.Remove(rule);
            }
        }
    }

    /// <summary>Whether a rule has little work.</summary>
    public bool IsSmall(string rule)
    {
        lock (_lock)
        {
            return _rules.GetValueOrDefault(rule) < maxBytes / SmallShare;
        }
    }

    /// <summary>Whether a rule may have this many more bytes.</summary>
    public bool HasRoom(string rule, long bytes) => Volatile.Read(ref _bytes) + bytes <= maxBytes || (!IsExhausted && IsSmall(rule));
}
