using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.CompilerServices;
using Throttle.Core.Buckets;
using Throttle.Core.Limiters;
using Throttle.Core.Usage;

namespace Throttle.Core.Inline;

/// <summary>
/// Counts the answers of inline limits by space, next to those of rules. Returned permits are counted separately. Reading and forgetting
/// are not counted.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class InlineUsage(UsageMeter meter)
{
    private readonly ConcurrentDictionary<string, SpaceCell> _spaces = new(StringComparer.Ordinal);
    private volatile SpaceCell? _last;

    /// <summary>Counts an answer.</summary>
    public void Count(in InlineCall call, in LimiterDecision decision)
    {
        if (call.IsDecision)
        {
            Count(call, decision.IsAllowed ? UsageOutcome.Allowed : UsageOutcome.Refused, decision);
            meter.Requests.Count(decision.IsAllowed);
        }
        else if (call.Action == InlineAction.GiveBack)
        {
            CellOf(call.Space)?.CountReturned(call.Permits);
        }
    }

    /// <summary>Counts an answer or an error.</summary>
    public void Count(in InlineCall call, in Answer<LimiterDecision> answer)
    {
        if (answer.Error is null)
        {
            Count(call, answer.Value);
        }
        else
        {
            CountError(call);
        }
    }

    /// <summary>Counts an error.</summary>
    public void CountError(in InlineCall call)
    {
        if (call.IsDecision)
        {
            Count(call, UsageOutcome.Error, default);
        }
    }

    private void Count(in InlineCall call, UsageOutcome outcome, in LimiterDecision answer)
    {
        if (CellOf(call.Space) is { } cell && cell.Count(outcome, answer.Grant.Permits) is > 0 and var weight)
        {
            meter.Monitor?.Note(new(0, cell.Rule, call.Key, outcome, call.Permits, answer.Remaining, answer.RetryAfterTicks), weight);
        }
    }

    private UsageCell? CellOf(string space)
    {
        var last = _last;
        return last is not null && ReferenceEquals(last.Space, space) ? last.Cell : FindCell(space);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private UsageCell? FindCell(string space)
    {
        if (!_spaces.TryGetValue(space, out var known))
        {
            // A cluster does not refuse additional spaces, so those beyond the maximum are not counted.
            if (_spaces.Count >= InlineCall.MaxSpaces)
            {
                return null;
            }

            known = _spaces.GetOrAdd(space, static (name, usage) => new(name, usage.CellOf(InlineCall.CountedAs(name))), meter);
        }

        _last = known;
        return known.Cell;
    }

    private sealed record SpaceCell(string Space, UsageCell Cell);
}
