using Throttle.Core.Budgets;
using Throttle.Core.Rules;

namespace Throttle.Core.Idempotency;

/// <summary>The latest answers to calls with an idempotency key. The oldest ones make room for new ones. Safe from any number of threads.</summary>
/// <param name="isForEdits">Whether the calls are edits. They have a table of their own, so that callers without a token cannot push them out.</param>
internal sealed class AnswerTable(bool isForEdits)
{
    public const int MaxEdits = 1_000;

    /// <summary>The time after which a call without an answer counts as lost with its server, so that a repeat may run.</summary>
    public const long MaxRunTicks = TimeSpan.TicksPerMinute;

    private static readonly int MaxOthers = MemoryBudget.FitCache(100_000, bytesEach: 200);
    private static readonly int MaxBytes = MemoryBudget.FitCache(64 << 20, bytesEach: 1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, LinkedListNode<StoredAnswer>> _byName = [];
    private readonly LinkedList<StoredAnswer> _byAge = [];
    private long _bytes;

    /// <summary>How long an answer is kept.</summary>
    public TimeSpan Lifetime => isForEdits ? TimeSpan.FromHours(24) : TimeSpan.FromMinutes(5);

    /// <summary>Returns the earlier call with this name. If there is none, notes that this one runs, and returns null.</summary>
    public StoredAnswer? Begin(StoredAnswer call)
    {
        lock (_gate)
        {
            if (_byName.GetValueOrDefault(call.Name)?.Value is { } earlier && !HasExpired(earlier, call.At))
            {
                return earlier;
            }

            Put(call);
            return null;
        }
    }

    /// <summary>Keeps the answer of a call. A call without one is forgotten, so that its repeat runs.</summary>
    public void End(StoredAnswer call)
    {
        lock (_gate)
        {
            if (call.Answer is not null)
            {
                Put(call);
            }
            else if (_byName.GetValueOrDefault(call.Name)?.Value == call)
            {
                Remove(call.Name);
            }
        }
    }

    /// <summary>Removes the answers that name a customer; see <see cref="AnswerErasure"/>.</summary>
    public void Erase(CustomerKeys customer)
    {
        lock (_gate)
        {
            foreach (var node in _byName.Values)
            {
                node.Value = node.Value.Without(customer);
            }

            _bytes = _byAge.Sum(call => call.Answer?.LongLength ?? 0);
        }
    }

    private bool HasExpired(StoredAnswer call, long now) => now - call.At >= (call.Answer is null ? MaxRunTicks : Lifetime.Ticks);

    private void Put(StoredAnswer call)
    {
        Remove(call.Name);
        _byName[call.Name] = _byAge.AddLast(call);
        _bytes += call.Answer?.Length ?? 0;
        while (_byAge.First?.Value is { } oldest && (_byAge.Count > (isForEdits ? MaxEdits : MaxOthers) || _bytes > MaxBytes || HasExpired(oldest, call.At)))
        {
            Remove(oldest.Name);
        }
    }

    private void Remove(Guid name)
    {
        if (_byName.Remove(name, out var node))
        {
            _byAge.Remove(node);
            _bytes -= node.Value.Answer?.Length ?? 0;
        }
    }
}
